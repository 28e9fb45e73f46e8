/**
 * Busy runs: the workload goes on, and many calls meet a fault in one run. They promise nothing about a single place,
 * but they cost far less for each place than small runs do. So they find many bugs long before a small run would get
 * there.
 */

import { testsProgram } from '../../../results/backends.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode } from '../../../results/schedule.ts'
import type { FaultPoint, Recording } from '../../plugin/recording.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import type { CoverageGoal } from './agenda.ts'

export const SLOWING_FAULTS = ['slow', 'disk-slow']

const UNIT = 'busy run'

interface Slowdown {
  /** The mean delay of a packet. Each packet gets up to twice as much. */
  readonly delayMs?: number
  /** At 256 KiB/s, the sync of one page of 8 KiB takes 30 ms. */
  readonly bytesPerSecond?: number
  /** How many times as long as the sample the run is. */
  readonly length: number
  readonly rank: number
}

/** The delays are far below usual timeouts. A slow disk excuses a crash, so the first run has none. */
const SLOWDOWNS: readonly Slowdown[] = [
  { delayMs: 15, length: 2, rank: 0.1 },
  { bytesPerSecond: 131_072, length: 2, rank: 0.5 },
  { delayMs: 40, length: 4, rank: 0.6 },
  { delayMs: 10, bytesPerSecond: 524_288, length: 6, rank: 0.9 },
]

export interface BusyRun {
  readonly goal: CoverageGoal
  readonly rank: number
  readonly episodes: PlannedEpisode[]
  readonly timeLimitS: number
}

/**
 * Lists runs with slow links and disks. Calls take almost no virtual time, so they seldom overlap otherwise. These runs
 * also meet races that need more state than a small set has, and races within one statement of a database, which holds
 * its locks while it waits for the disk.
 * @param recording that of the sample
 * @param faults those of `SLOWING_FAULTS` that the hunt may use
 */
export const listSlowedRuns = (
  sample: RunRecord,
  { events }: Recording,
  faults: readonly string[],
): readonly BusyRun[] => {
  // The promises of a program, such as a latency, assume the network of Maelstrom.
  if (testsProgram(sample)) return []
  const syncs = events.filter((event) => event.type === 'sync').filter(({ at }) => at > 0)
  const targets = [...new Set(syncs.map(({ node }) => node))]
  return SLOWDOWNS.flatMap(({ delayMs, bytesPerSecond, length, rank }, nth) => {
    const timeLimitS = length * sample.timeLimitS
    const span = { at: 0, for: timeLimitS - 0.1 }
    const episodes: PlannedEpisode[] = []
    if (delayMs !== undefined && faults.includes('slow')) {
      const plan = { links: { of: 'all', with: 'all' }, ms: delayMs, jitterMs: delayMs }
      episodes.push({ ...span, fault: 'slow', plan })
    }
    if (bytesPerSecond !== undefined && faults.includes('disk-slow') && targets.length > 0)
      episodes.push({ ...span, fault: 'disk-slow', plan: { targets, bytesPerSecond } })
    const goal = { unit: UNIT, place: `${sample.seed} ${nth}`, way: 'slowed down' }
    return episodes.length === 0 ? [] : [{ goal, rank, episodes, timeLimitS }]
  })
}

/** A rare place would keep the other episodes waiting; s. */
const LONGEST_WAIT_S = 0.8
/** The least time between two episodes, so that most calls meet at most one; s. */
const GAP_S = 0.08
/** The planned length of a series, in lengths of the sample. */
const SERIES_LENGTH = 2
/** The rank of a fault's first series, and what each further one adds. */
const SERIES_RANK = { first: 0.05, further: 0.1 }

/**
 * Lists runs with a series of episodes of one fault: one for each frequent place, the likeliest first.
 * @param points those of this fault in the sample
 */
export const listRepeatedFaultRuns = (
  sample: RunRecord,
  fault: string,
  points: readonly FaultPoint[],
): readonly BusyRun[] => {
  const frequent = points
    .toSorted((a, b) => a.rank - b.rank)
    .flatMap(({ next, rank }) => (next && next.waitS <= LONGEST_WAIT_S ? [{ ...next, rank }] : []))
  const distinct = new Map(frequent.map((one) => [JSON.stringify(one.plan), one]))
  const series: { episodes: PlannedEpisode[]; endS: number }[] = []
  for (const { plan, waitS } of distinct.values()) {
    if ((series.at(-1)?.endS ?? Infinity) > SERIES_LENGTH * sample.timeLimitS)
      series.push({ episodes: [], endS: GAP_S })
    const last = series.at(-1)!
    // An episode waits for its place, and for the episode before it.
    last.episodes.push({
      at: roundSeconds((last.episodes.length + 1) * GAP_S),
      for: 0.001,
      fault,
      plan,
    })
    last.endS += Math.max(GAP_S, waitS)
  }
  return series.map(({ episodes, endS }, nth) => ({
    goal: { unit: UNIT, place: `${sample.seed} ${fault} ${nth}`, way: 'with a series of faults' },
    rank: SERIES_RANK.first + SERIES_RANK.further * nth + frequent[0]!.rank / 2,
    episodes,
    timeLimitS: Math.ceil(endS + 1),
  }))
}
