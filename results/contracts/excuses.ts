/** The excuses that a run, a hunt or a case of CI has used, as they are stored and printed. */
import { z } from 'zod'
import { type ExcuseName, excuses } from '../../checkers/core/excuses.ts'

export const usedExcuses = z
  .array(
    z.object({
      name: z.enum(Object.keys(excuses) as ExcuseName[]),
      count: z.int().positive().describe('how often it was used'),
      detail: z.string().exactOptional().describe('one of its uses'),
      run: z.string().exactOptional().describe('folder of a run that has used it'),
    }),
  )
  .readonly()
  .describe('what has passed only with an excuse; "schism list excuses" explains each')
