/**
 * A large run of an application has too many requests for an experiment. If its symptom does not decide whether it has
 * the cause of an earlier violation, it is first made small.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { backends } from '../../backends/index.ts'
import { type CandidateOptions, reduceUntil } from '../minimize/minimize.ts'
import type { Violation } from '../minimize/violation.ts'
import type { Causes, Likeness } from './causes.ts'
import { isSmall } from './disturbance.ts'
import { hasActions } from './symptoms.ts'

/** Each run is reduced once for each of its anomalies, however many findings it is compared with. */
const reductions = new WeakMap<RunRecord, Map<string, Promise<Violation>>>()

export const isReducible = (violation: Violation): boolean =>
  hasActions(violation) && backends[violation.run.backend].recordsEvents === true && !isSmall(violation.run)

export const compareReduced = async (
  causes: Causes,
  earlier: Violation,
  later: Violation,
  options: CandidateOptions,
): Promise<Likeness> => {
  const likeness = await causes.compare(earlier, later)
  if (likeness !== 'alike' || !isReducible(later)) return likeness
  const reduced = await reductions
    .getOrInsertComputed(later.run, () => new Map())
    .getOrInsertComputed(`${later.anomaly.checker} ${later.anomaly.type}`, () =>
      reduceUntil(later, ({ run }) => isSmall(run), options),
    )
  return causes.compare(earlier, reduced)
}
