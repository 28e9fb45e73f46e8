/** Handles faults that exceed what a system claims to survive. A failure after such a fault is not a violation. */
import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import {
  type Episode,
  nameEpisode,
  readEpisodes,
  type TimedObservation,
} from '../shared/fault-events.ts'

export const harmsData = ({ harm }: Episode): boolean =>
  harm === 'damages-data' || harm === 'deletes-data'

/** The last fault that may have torn the files of a node before its process ended. */
export const findTearing = (
  episodes: readonly Episode[],
  { node, time }: TimedObservation<'exit'>,
): Episode | undefined =>
  episodes.findLast(
    ({ harm, targets, requestedAt }) =>
      harm === 'tears-data' && targets.includes(node) && requestedAt <= time,
  )

/** Whether the plan has `"force": true`. Without it, a fault rejects a plan that exceeds the system's claims. */
export const isForced = ({ planned }: Pick<Episode, 'planned'>): boolean =>
  (Object(planned) as { readonly force?: unknown }).force === true

/** The verdict on a failure that followed such a fault. @param failure what went wrong, as a sentence */
export const beyondTolerance = (episode: Episode, failure: string): Verdict => ({
  valid: 'unknown',
  code: 'faults-beyond-tolerance',
  reason: `the system does not claim to survive the fault ${nameEpisode(episode)}; after it, ${failure}`,
})

/**
 * Makes a checker answer unknown for anomalies that follow a forced loss of data: no system can keep a write whose
 * every copy was deleted. Damaged data is no excuse, because a checksum would detect it.
 */
export const withinTolerance = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const loss = readEpisodes(history).find((one) => one.harm === 'deletes-data' && isForced(one))
    if (loss === undefined) return verdict
    const [first, ...rest] = verdict.anomalies.filter((one) =>
      completedBefore(one, loss.requestedAt, history),
    )
    if (first !== undefined) return { ...verdict, anomalies: [first, ...rest] }
    const { type, summary } = verdict.anomalies[0]
    return beyondTolerance(loss, `the history shows ${type}: ${summary}`)
  }, check)

/** Whether all operations of the proof had completed before a time (ns). O(events) */
export const completedBefore = (
  { ops, time }: Anomaly,
  limit: number,
  history: History,
): boolean => {
  if (ops.length === 0) return time !== undefined && time < limit
  const proof = new Set(ops)
  for (const { invoke, completion } of history.operations())
    if (proof.has(invoke.index) && (completion === undefined || completion.time >= limit))
      return false
  return true
}
