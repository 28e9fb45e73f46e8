/**
 * A branch that has continued from a snapshot only gives a suspected violation. It is shown at once, and every count
 * includes it until another run has confirmed or explained it.
 */
import { hasReason, type Reason } from '../../../results/contracts/outcome.ts'
import { pluralize, printableLine } from '../../../results/report/text.ts'
import { describeResult, type RunResult } from '../../executor/executor.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'

export interface Suspicion {
  readonly seed: number
  readonly summary: string
  readonly violation: Violation | undefined
  /** Why its confirmation has failed. Absent while it waits. */
  doubt?: string
  /** The command that tries it again, once a hunt has stored its plan. */
  replay?: string
}

export const toSuspicion = (seed: number, branch: RunResult): Suspicion => ({
  seed,
  summary: printableLine(describeResult(branch), 300),
  violation: findViolation(branch),
})

/** Says why a run from the start has not confirmed a suspicion. */
export const describeFailedConfirmation = ({ verdict }: RunResult): string => {
  if (verdict.outcome === 'interrupted') return 'the search was stopped before a run from the start could confirm it'
  if (hasReason(verdict, 'not-run')) return 'the budget ended before a run from the start could confirm it'
  return verdict.outcome === 'valid'
    ? 'a run from the start does not show it'
    : `a run from the start has no verdict (${verdict.reasons[0]?.message})`
}

export const describeSuspicion = ({ seed, summary, doubt = 'a run from the start must confirm it' }: Suspicion) =>
  `suspected violation with seed ${seed}: ${summary}; ${doubt}`

export const toReason = (suspicion: Suspicion): Reason => ({
  code: 'unconfirmed-violation',
  message: describeSuspicion(suspicion),
})

export const findSuspicion = (reasons: readonly Reason[]): Reason | undefined =>
  reasons.find(({ code }) => code === 'unconfirmed-violation')

/** A part of a headline or a line of progress; none without a suspicion. */
export const countSuspicions = ({ size }: ReadonlySet<Suspicion>): readonly string[] =>
  size > 0 ? [pluralize(size, 'suspected violation')] : []
