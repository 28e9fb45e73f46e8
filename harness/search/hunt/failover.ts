/** Scales the faults of a hunt to the system. A fault that ends before the failover never tests what comes after it. */
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { roundSeconds } from '../../run/schedule/times.ts'

/** Random schedules suit failovers of up to this length, s. */
const SUITED_S = 3
/** The estimate before any failover was measured, s. */
const ASSUMED_S = 2
/** Leaders are polled four times a second, so shorter measurements are imprecise, s. */
const SHORTEST_S = 0.5
/** Limits the length of a run, so that a hunt still has time for several. */
const MAX_FACTOR = 5

export class FailoverTime {
  readonly measuredS: number[] = []

  add(failoversS: readonly number[]): void {
    this.measuredS.push(...failoversS)
  }

  /** The upper quartile. Short faults only ever measure quick failovers, so the median would be too low. */
  get seconds(): number {
    const sorted = this.measuredS.toSorted((a, b) => a - b)
    return Math.max(SHORTEST_S, sorted[Math.floor(0.75 * sorted.length)] ?? ASSUMED_S)
  }

  /**
   * By how much to stretch a random schedule. It is an integer, so that episodes that touch still do so after rounding.
   */
  get factor(): number {
    return Math.min(MAX_FACTOR, Math.ceil(this.seconds / SUITED_S))
  }
}

/**
 * Multiplies all times by `factor`, and cuts the schedule off at the time limit. A schedule with triggers stays as it
 * is.
 */
export const stretchEpisodes = (
  episodes: readonly PlannedEpisode[],
  factor: number,
  timeLimitS: number,
): readonly PlannedEpisode[] => {
  if (episodes.some(({ when, until }) => (when ?? until) !== undefined)) return episodes
  return episodes.flatMap((episode) => {
    const at = roundSeconds(factor * episode.at!)
    // Rounding down keeps an episode from overlapping with the next one.
    const end = Math.min(factor * (episode.at! + episode.for), timeLimitS)
    const length = roundSeconds(Math.floor(100 * end + 1e-6) / 100 - at)
    return length > 0 ? [{ ...episode, at, for: length }] : []
  })
}
