/**
 * Busy runs: the workload goes on, and one fault hits place after place. They promise nothing about a single place, but
 * they cost far less for each than small runs do. So they find many bugs long before a small run would get there.
 */
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import type { NamedFaultPoint } from './script.ts'

/** The least time between two episodes, so that most calls meet at most one; s. */
const GAP_S = 0.08

export interface Series {
  readonly points: NamedFaultPoint[]
  readonly episodes: PlannedEpisode[]
  /** When its last episode will probably have found its place, s. */
  endS: number
}

/** Packs the recurring points of one fault into series of about `lengthS` seconds, the likeliest first. */
export const listSeries = (points: readonly NamedFaultPoint[], lengthS: number): readonly Series[] => {
  const recurring = points.filter(({ next }) => next && next.waitS <= lengthS).toSorted((a, b) => a.rank - b.rank)
  const series: Series[] = []
  for (const point of new Map(recurring.map((one) => [JSON.stringify(one.next!.plan), one])).values()) {
    const { fault, next } = point
    const waitS = Math.max(GAP_S, next!.waitS)
    if ((series.at(-1)?.endS ?? Infinity) + waitS > lengthS) series.push({ points: [], episodes: [], endS: GAP_S })
    const last = series.at(-1)!
    // An episode waits for its place, and for the episode before it.
    last.episodes.push({ at: roundSeconds((last.episodes.length + 1) * GAP_S), for: 0.001, fault, plan: next!.plan })
    last.points.push(point)
    last.endS += waitS
  }
  return series
}
