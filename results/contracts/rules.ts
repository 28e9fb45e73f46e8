/** The schema of a rule in a verdict. `checkers/core/rule.ts` explains what a rule is. */
import { z } from 'zod'

/** `undecided`: the checker found another violation, or did not come to an end. */
const ruleStatuses = ['broken', 'held', 'undecided', 'not-tested'] as const

export const judgedRule = z.object({
  checker: z.string(),
  name: z.string().describe('unique among the rules of its checker'),
  says: z.string().describe('what the rule promises'),
  source: z.string(),
  situation: z.string().describe('what must happen in a run to test the rule'),
  options: z.record(z.string(), z.string()).exactOptional().describe('the options that make it happen'),
  tested: z
    .number()
    .nonnegative()
    .exactOptional()
    .describe('how often that happened; absent if the history does not show it'),
  isLowerBound: z.literal(true).exactOptional().describe('it may have happened more often than `tested`'),
  status: z.enum(ruleStatuses),
  headline: z.string().exactOptional().describe('for a broken rule: what the system did'),
  isOfModel: z.literal(true).exactOptional().describe('for a broken rule: it follows from the promised model'),
})
export type JudgedRule = Readonly<z.infer<typeof judgedRule>>
