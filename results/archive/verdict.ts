/**
 * The schema of a stored or printed verdict; `VerdictRecord` is derived from it. Parsing drops unknown fields.
 */

import { z } from 'zod'
import { mistakes } from '../../checkers/core/mistakes.ts'
import { causeSchema } from '../contracts/cause.ts'
import { usedExcuses } from '../contracts/excuses.ts'
import { outcomes, reasonCodes } from '../contracts/outcome.ts'
import { judgedRule } from '../contracts/rules.ts'
import { storedVersions } from '../contracts/versions.ts'

const index = z.number().int().nonnegative()
const key = z.union([z.string(), z.number()])
const valid = z.union([z.boolean(), z.literal('unknown')])

const edge = z.object({
  from: index,
  to: index,
  relation: z.string().describe('process, realtime, wr, ww, rw, …'),
  why: z.string(),
})

const anomaly = z.object({
  type: z.string().describe('name in the literature, such as lost or stale-read'),
  summary: z.string().describe('one sentence that describes the anomaly'),
  ops: z.array(index).describe('indexes of the invocations that prove it'),
  elements: z.array(key).exactOptional().describe('affected elements, at most 1000'),
  log: z.array(z.string()).readonly().exactOptional().describe("the report in the node's log that shows it"),
  reasoning: z
    .array(z.string())
    .readonly()
    .exactOptional()
    .describe('the steps of a proof that the summary cannot hold; those of a case are indented'),
  edges: z.array(edge).exactOptional().describe('ordering constraints that contradict each other, cycle first'),
  node: z.string().exactOptional().describe('node that misbehaved'),
  time: z.number().exactOptional().describe('when it happened, if no operation shows it; ns'),
  cause: causeSchema.exactOptional(),
})

const order = z.object({ key: key.exactOptional(), ops: z.array(index) })

const partial = z.object({
  key: key.exactOptional(),
  ops: z.array(index).describe('valid order of operations, up to `stuck`'),
  before: index.exactOptional().describe('number of earlier operations that are left out'),
  states: z.array(z.string()).describe('possible states after the last of `ops`'),
  stuck: index.describe('operation that no order explains'),
  pending: z.array(index).describe('operations that had started by then but are not in the order'),
})

const witness = z.union([
  z.object({ valid: z.literal(true), orders: z.array(order) }),
  z.object({ valid: z.literal(false), partial }),
  z.object({ valid: z.literal('unknown'), reason: z.string() }),
])

const stats = z.record(z.string(), z.union([z.number(), z.string()]))

export const reasonSchema = z.object({
  code: z.enum(reasonCodes),
  message: z.string(),
  mistake: z.enum(mistakes).exactOptional().describe('mistake in the test that explains it'),
  checker: z.string().exactOptional().describe('checker that has no verdict'),
  log: z.array(z.string()).readonly().exactOptional().describe('last lines of the nodes at fault'),
})

const clusterNumbers = z.object({
  installed: index.describe('faults that were installed'),
  planned: index.describe('faults that began or were skipped'),
  leaderChanges: index.exactOptional().describe('absent if the leader is unknown'),
  isLeaderInferred: z.literal(true).exactOptional(),
  recoveryMs: z.number().exactOptional().describe('time from the last healing until the system served again'),
})
export type ClusterNumbers = z.infer<typeof clusterNumbers>

/** `verdict.json`, and an element of `results` wherever verdicts are printed. */
export const verdictRecord = z.object({
  version: z.literal(storedVersions.verdict),
  input: z.string().describe('folder of the run, or history file'),
  outcome: z.enum(outcomes),
  reasons: z.array(reasonSchema).readonly().describe('errors, and why checkers have no verdict; worst first'),
  valid: valid.describe('what the checkers say together, whatever else has happened'),
  anomalies: z.array(
    anomaly.extend({
      checker: z.string(),
      rule: z.string().exactOptional().describe('name of the rule that it breaks'),
    }),
  ),
  rules: z.array(judgedRule).exactOptional().describe('each rule, and whether it was tested and held'),
  excuses: usedExcuses.exactOptional(),
  checkers: z
    .record(z.string(), z.object({ valid, stats: stats.exactOptional() }))
    .describe('result of each checker, by name'),
  events: index.exactOptional().describe('number of events that were judged'),
  cluster: clusterNumbers.exactOptional().describe('of a valid run whose history may be removed'),
  notes: z.array(z.string()).describe('remarks that do not affect the verdict'),
  witness: witness.exactOptional().describe('a valid order of the operations, or the longest partial one'),
  placement: z
    .object({
      strongest: z.string(),
      weakestBroken: z.string(),
      undecided: z.string().exactOptional(),
      anomalies: z.array(anomaly),
    })
    .exactOptional()
    .describe('weaker consistency levels that the history satisfies or violates'),
})
