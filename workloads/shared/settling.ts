/** Finds the final reads of a history, for promises that let a replica lag for a while. */
import type { Call, History, Operation } from '../../checkers/core/history/history.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import { explainMissingQuiescence, findLastFault } from '../../checkers/shared/quiescence.ts'
import { milliseconds } from '../../harness/run/generators/index.ts'

export interface FinalRead<C extends Call> {
  readonly invoke: Operation<C>['invoke']
  readonly value: C['value']
  /** Whether the read began after the settling time, so that lag no longer excuses its result. */
  readonly isSettled: boolean
}

/**
 * Lists the successful reads that began after the last update and the last fault, in that order. A history that was cut
 * off, or that has an unhealed fault, has none.
 */
export const listFinalReads = <C extends Call>(
  history: History<C>,
  isRead: (call: C) => boolean,
  settleMs: number,
): readonly FinalRead<C>[] => {
  if (history.length === 0 || explainMissingQuiescence(history) !== undefined) return []
  const operations = [...history.operations()]
  let rest = history.event(Math.max(0, findLastFault(history)))
  for (const { invoke, completion, outcome } of operations) {
    const last = outcome === 'ok' ? completion! : invoke
    if (!isRead(invoke) && last.index > rest.index) rest = last
  }
  // If the reads have gone on beyond the settling time, only their last round counts.
  const settledAt = Math.max(rest.time + milliseconds(settleMs), findObservations(history, 'settling')[0]?.at ?? 0)
  return operations.flatMap(({ invoke, completion, outcome }) =>
    outcome === 'ok' && invoke.index > rest.index
      ? [{ invoke, value: completion!.value, isSettled: invoke.time >= settledAt }]
      : [],
  )
}
