/**
 * Says when an episode is due to end. Its length counts from its installation, so that a wait for a leader or a slow
 * injection takes nothing from it.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { Schedule } from '../../../results/contracts/schedule.ts'
import { seconds } from '../../base/clock.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { Fault } from '../../plugin/fault.ts'
import { isCommand } from './overlap.ts'
import { namesLeader } from './targets.ts'

/** The moments of an injection; ns on the clock. */
export interface InjectionTimes {
  readonly requestedAt: number
  /** When the fault began to act. That is later if it has waited for a leader. */
  readonly startedAt: number
  readonly installedAt: number
}

/** Returns a `primaries` that calls `onRetry` before each repeated question, until one has found a leader. */
export const watchLeaderWait = (cluster: Cluster, plan: Json, onRetry: () => void): Partial<Cluster> => {
  if (!namesLeader(plan)) return {}
  let state: 'new' | 'waiting' | 'found' = 'new'
  const primaries = () => {
    if (state === 'waiting') onRetry()
    const answer = cluster.primaries()
    answer.then(
      ({ length }) => {
        state = length > 0 || state === 'found' ? 'found' : 'waiting'
      },
      () => {},
    )
    return answer
  }
  return { primaries }
}

/** When the episode has had its whole length; ns on the clock. */
export const findDueEnd = (schedule: Schedule, number: number, fault: Fault, times: InjectionTimes): number => {
  const { for: length, lasts = length } = schedule.episodes[number]!
  const [early, late] = [times.requestedAt, times.installedAt].map((start) => start + seconds(lasts))
  if (schedule.lengthsFrom === 'request' || isCommand(fault)) return early!
  if (fault.effects?.atRequest === undefined) return late!
  // The length of a fault at a request includes the wait for it. A request that comes later must still be delayed.
  return fault.onlyDelays && times.installedAt > early! ? late! : early!
}

/**
 * Explains that an episode has lost most of its length to the wait for a leader, because it had to end at a fixed time.
 * @param end when it is healed; ns on the clock
 */
export const explainShortEpisode = (times: InjectionTimes, lengthS: number, end: number): string | undefined => {
  const [waitS, actedS] = [times.startedAt - times.requestedAt, end - times.startedAt].map((ns) => ns / 1e9)
  if (actedS! >= Math.min(waitS!, lengthS / 2)) return undefined
  return `it waited ${waitS!.toFixed(2)} s for a leader, and then had only ${actedS!.toFixed(2)} of its ${lengthS} s`
}
