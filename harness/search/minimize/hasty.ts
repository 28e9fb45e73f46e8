/** Minimizes a missing effect without paying for ten more minutes of quiet in each candidate that shows it. */
import { WAITED_STAT } from '../../../checkers/run/settling.ts'
import { allowsExtraWait } from '../../run/generators/patience.ts'
import type { Minimizer } from './minimizer.ts'
import type { Violation } from './violation.ts'

/**
 * Candidates end after the settling time, and only the smallest one waits. If its effect is only late, the search
 * begins again with the rest of its time, and every candidate waits.
 * @param start returns a minimizer for a violation. It ends at the usual time, or at `until`
 * @returns a minimizer that has ended
 */
export const minimizeHastily = async (
  found: Violation,
  start: (violation: Violation, until?: number) => Minimizer,
): Promise<Minimizer> => {
  const { run, anomaly, result } = found
  if (allowsExtraWait(run) && result.verdict.checkers[anomaly.checker]?.stats?.[WAITED_STAT] !== undefined) {
    const hasty = start({ ...found, run: { ...run, schedule: { ...run.schedule, extraWait: 'never' } } })
    const { run: smallest } = await hasty.run()
    const { extraWait: _, ...schedule } = smallest.schedule
    const confirmed =
      hasty.best === hasty.first ? found : await start(found, Infinity).find([{ ...smallest, schedule }])
    if (confirmed !== undefined) return Object.assign(hasty, { best: confirmed })
  }
  const patient = start(found)
  await patient.run()
  return patient
}
