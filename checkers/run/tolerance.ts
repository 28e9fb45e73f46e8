/** Handles faults that exceed what a system claims to survive. A failure after such a fault is not a violation. */
import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { type Episode, formatEpisodeName, readEpisodes, type TimedObservation } from '../shared/fault-events.ts'

export const isHarmfulToData = ({ harm }: Episode): boolean => harm === 'damages-data' || harm === 'deletes-data'

/** Finds the last fault before a node's exit that may have left partly written (torn) files on that node. */
export const findTornWriteFault = (
  episodes: readonly Episode[],
  { node, time }: TimedObservation<'exit'>,
): Episode | undefined =>
  episodes.findLast(
    ({ harm, targets, requestedAt }) => harm === 'tears-data' && targets.includes(node) && requestedAt <= time,
  )

/**
 * Returns the unknown verdict for a failure after a fault that the system does not claim to survive.
 * @param failure what went wrong, as a sentence
 */
export const makeBeyondToleranceVerdict = (episode: Episode, failure: string): Verdict => ({
  valid: 'unknown',
  code: 'faults-beyond-tolerance',
  reason: `the system does not claim to survive the fault ${formatEpisodeName(episode)}; after it, ${failure}`,
})

/**
 * Wraps a checker to drop anomalies that follow a forced deletion of data, because no system can keep a write once all
 * its copies are deleted. If no anomaly remains, the verdict is unknown. Corrupted data is no excuse, because a
 * checksum would detect it.
 */
export const excuseForcedDataLoss = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const loss = readEpisodes(history).find((one) => one.harm === 'deletes-data' && one.effects.isForced)
    if (loss === undefined) return verdict
    const [first, ...rest] = verdict.anomalies.filter((one) => isCompletedBefore(one, loss.requestedAt, history))
    if (first !== undefined) return { ...verdict, anomalies: [first, ...rest] }
    const { type, summary } = verdict.anomalies[0]
    return makeBeyondToleranceVerdict(loss, `the history shows ${type}: ${summary}`)
  }, check)

/** Whether all operations in an anomaly's proof completed before the time `limit` (ns). O(events). */
export const isCompletedBefore = ({ ops, time }: Anomaly, limit: number, history: History): boolean => {
  if (ops.length === 0) return time !== undefined && time < limit
  const proof = new Set(ops)
  for (const { invoke, completion } of history.operations())
    if (proof.has(invoke.index) && (completion === undefined || completion.time >= limit)) return false
  return true
}
