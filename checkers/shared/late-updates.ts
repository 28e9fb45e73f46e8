/**
 * A history from another tool may end at any time. If its last reads lack an update, the update may only be late. So a
 * missing update is a violation only if each replica was still read some time after the last update and fault.
 */
import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { findQuiescence } from './quiescence.ts'

/** The anomalies that a later update could have resolved. */
const MAY_BE_LATE = ['lost', 'divergence', 'resurrected', 'too-low', 'too-high']

export const unknownIfOnlyLate = (check: Checker, settleMs: number): Checker =>
  Object.assign<Checker, Checker>((history, limits): Verdict => {
    const verdict = check(history, limits)
    if (verdict.valid !== false || settleMs === 0) return verdict
    const [first, ...rest] = verdict.anomalies.filter(
      (anomaly) => !MAY_BE_LATE.includes(anomaly.type) || measureWaitMs(history, anomaly) >= settleMs,
    )
    if (first !== undefined) return { ...verdict, anomalies: [first, ...rest] }
    const reason =
      `${verdict.anomalies[0].summary}. Updates may only be late, because the reads ended less than ` +
      `${settleMs / 1000} s after the last update or fault; --option settle=… sets that time`
    return { valid: 'unknown', code: 'no-final-reads', reason }
  }, check)

/** How long after the quiescence all replicas were still read, for the keys of a proof. */
const measureWaitMs = (history: History, { ops }: Anomaly): number => {
  const quiescence = findQuiescence(history)
  if (!history.timed || quiescence < 0) return 0
  const since = history.event(quiescence)
  const operations = [...history.operations()]
  const keys = new Set(operations.filter(({ invoke }) => ops.includes(invoke.index)).map(({ invoke }) => invoke.key))
  const lastReads = new Map<string, number>()
  for (const { invoke, outcome } of operations)
    if (outcome === 'ok' && invoke.index > since.index && keys.has(invoke.key))
      lastReads.set(`${invoke.node ?? invoke.process} ${invoke.key}`, (invoke.time - since.time) / 1e6)
  return lastReads.size === 0 ? 0 : lastReads.values().reduce((a, b) => Math.min(a, b))
}
