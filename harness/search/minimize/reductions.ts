/**
 * Reductions: pure functions that return slightly smaller variants of a run, with fewer clients or nodes, simpler
 * targets, shorter faults or less waiting. They do not check whether a variant still shows the violation.
 */

import { formatOption } from '../../../checkers/core/options.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { chooseClientNode } from '../../../results/contracts/run-parameters.ts'
import {
  type ExecutedSchedule,
  fitAimedEpisodes,
  keepLengths,
  type PlannedCall,
  type PlannedEpisode,
  toPlannedCall,
} from '../../../results/contracts/schedule.ts'
import { readDeclaredOptions } from '../../base/options.ts'
import type { EpisodeTimes } from '../../judge/activity.ts'
import type { Random } from '../../plugin/random.ts'
import type { System } from '../../plugin/system.ts'
import { withAllPackets } from '../../run/schedule/built-in.ts'
import { relinkEpisodes } from './links.ts'
import type { Violation } from './violation.ts'

/** Time that a run continues after its last call, s, so that pending operations can complete. */
const AFTERWARDS_S = 1
/** Minimum length of faults and waits, s. */
const SHORTEST_S = 0.05

/** Replaces the run's fault episodes. If some are removed, triggers that refer to other episodes are repaired. */
export const withEpisodes = (run: RunRecord, episodes: readonly PlannedEpisode[]): RunRecord => {
  const before = run.schedule.episodes
  const linked = episodes.length < before.length ? relinkEpisodes(before, episodes) : [...episodes]
  return fitTimeLimit({ ...run, schedule: { ...run.schedule, episodes: linked } })
}

/** Variants without any episode of one fault. */
export const withoutOneFault = (run: RunRecord): readonly RunRecord[] => {
  const { episodes } = run.schedule
  const faults = [...new Set(episodes.map(({ fault }) => fault))]
  if (faults.length < 2) return []
  return faults.map((name) =>
    withEpisodes(
      run,
      episodes.filter(({ fault }) => fault !== name),
    ),
  )
}

/** Replaces the workload's calls by these. */
export const withCalls = (
  { schedule: { load: _, ...schedule }, ...run }: RunRecord,
  calls: readonly PlannedCall[],
): RunRecord =>
  fitTimeLimit({
    ...run,
    schedule: {
      ...schedule,
      calls: calls.map((call) => toPlannedCall(call, call.at)),
    },
  })

/**
 * A simulated run with another seed. Its luck is new anyway, so it gets the kind of randomness that survives removals.
 */
export const reseed = (run: RunRecord, seed: number): RunRecord => ({
  ...run,
  seed,
  schedule: { ...run.schedule, randomness: 'by-time' },
})

/** Returns the calls that appear in the anomaly's proof. */
export const findProofCalls = ({ calls, anomaly }: Violation): readonly PlannedCall[] =>
  calls.filter(({ index }) => anomaly.ops.includes(index))

/** Finds the setup calls, such as a bank's `open`: calls at the start of the run whose `f` never occurs later. */
export const findSetupCalls = (calls: readonly PlannedCall[]): readonly PlannedCall[] => {
  const count = calls.findLastIndex(({ f }) => f === calls[0]!.f) + 1
  const first = calls.slice(0, count)
  return count < calls.length && first.every(({ f }) => f === calls[0]!.f) ? first : []
}

/** Prepends the last setup call, unless the run still begins with one or has triggered episodes. */
export const withSetupCall = (run: RunRecord, setUp: readonly PlannedCall[]): RunRecord => {
  const last = setUp.at(-1)
  if (last === undefined || run.schedule.calls?.[0]?.f === last.f) return run
  if (run.schedule.episodes.some(({ at }) => at === undefined)) return run
  const later = startSooner(run, -1, -2 * SHORTEST_S)
  return withCalls(later, [{ ...last, at: 0, thread: 0 }, ...later.schedule.calls!])
}

/**
 * A variant that keeps only a few random calls near the start or end of a fault, or near a call of the proof. It may
 * also move them closer to those moments.
 */
export const keepCallsNearFaults = (
  run: RunRecord,
  proving: readonly PlannedCall[],
  most: number,
  chance: Random,
): RunRecord => {
  const { episodes, calls = [] } = run.schedule
  const edges = episodes.flatMap(({ at = 0, for: length }) => [at, at + length])
  const moments = edges.length > 0 && chance.int(0, 1) === 0 ? edges : [...edges, ...proving.map(({ at }) => at)]
  const keys = new Set(proving.map(({ key }) => key))
  const scale = chance.pick([1, 0.3, 0.1, 0.03])
  const nearest = calls
    .filter(({ key }) => keys.size === 0 || keys.has(key))
    .map((call) => {
      const offset = moments
        .map((at) => call.at - at)
        .reduce((a, b) => (Math.abs(b) < Math.abs(a) ? b : a), call.at + SHORTEST_S)
      const at = roundToTenthMs(Math.max(0, call.at - offset * (1 - scale)))
      return { ...call, at, distance: Math.abs(offset) * (0.2 + chance.float()) }
    })
    .sort((a, b) => a.distance - b.distance)
    .slice(0, most)
  return withoutInitialDelay(
    withCalls(
      run,
      nearest.sort((a, b) => a.at - b.at),
    ),
  )
}

/** Keeps the calls within a span of time, s, and the episodes that overlap it. */
export const keepTimeSpan = (run: RunRecord, from: number, to: number): RunRecord => {
  const { episodes, calls = [] } = run.schedule
  const kept = episodes.flatMap((one) => {
    if (one.at === undefined) return [one]
    const at = Math.max(one.at, from)
    const length = roundToTenthMs(one.at + one.for - at)
    return at <= to && length > 0 ? [{ ...one, at, for: length }] : []
  })
  return withCalls(
    withEpisodes(run, kept),
    calls.filter(({ at }) => from <= at && at <= to),
  )
}

/**
 * Removes what begins after a time, s. The faults of that moment last until its calls have ended. Nothing before it
 * changes.
 */
export const truncateRun = (run: RunRecord, endS: number): RunRecord => {
  const { episodes, calls = [] } = run.schedule
  const lastS = endS + run.operationTimeoutMs / 1000
  const kept = episodes.filter(({ at = 0 }) => at <= endS)
  const shorter = withEpisodes(run, kept).schedule.episodes.map((one) =>
    one.at === undefined || one.at + one.for <= lastS ? one : { ...one, for: roundToTenthMs(lastS - one.at) },
  )
  const earlier = withCalls(
    run,
    calls.filter(({ at }) => at <= endS),
  )
  return fitTimeLimit({ ...earlier, schedule: { ...earlier.schedule, episodes: shorter } })
}

/** Sets the time limit to what the calls and faults need. */
const fitTimeLimit = (run: RunRecord): RunRecord => {
  const { episodes, calls } = run.schedule
  const starts = episodes.map(({ at }) => at)
  if (calls === undefined || starts.includes(undefined)) return run
  const ends = episodes.map((episode) => episode.at! + episode.for)
  const last = Math.max(run.schedule.idle?.at ?? 0, ...calls.map(({ at }) => at))
  return { ...run, timeLimitS: Math.ceil(Math.max(last + AFTERWARDS_S, ...ends)) }
}

/**
 * Variants with one client fewer: another client makes its calls, preferably one of the same node. Also renumbers
 * clients to close gaps.
 */
export const fewerClients = (run: RunRecord): readonly RunRecord[] => {
  const calls = run.schedule.calls ?? []
  const serving = run.members.filter(({ serves }) => serves).length
  const used = [...new Set(calls.map(({ thread }) => thread))].toSorted((a, b) => b - a)
  const moved = (from: number, to: number): RunRecord => {
    const after = calls.map((call) => (call.thread === from ? { ...call, thread: to } : call))
    const concurrency = 1 + Math.max(0, ...after.map(({ thread }) => thread))
    return { ...withCalls(run, after), concurrency }
  }
  const nodeOf = (client: number): number => chooseClientNode(client, run.placement, serving)
  const distance = (from: number, to: number): number => (nodeOf(from) === nodeOf(to) ? 0 : 1)
  const merges = used.flatMap((from) =>
    used
      .filter((to) => to < from)
      .toSorted((a, b) => distance(from, a) - distance(from, b))
      .map((to) => moved(from, to)),
  )
  const lower = used.flatMap((from) =>
    Array.from({ length: from }, (_, to) => to)
      .filter((to) => !used.includes(to))
      .toSorted((a, b) => distance(from, a) - distance(from, b))
      .slice(0, 2)
      .map((to) => moved(from, to)),
  )
  const busiest = 1 + Math.max(0, ...used)
  const idle = busiest < run.concurrency ? [{ ...run, concurrency: busiest }] : []
  return [...idle, ...merges, ...lower]
}

/**
 * Returns the run with the default placement, which spreads clients over the nodes. Empty if it already has that
 * placement.
 */
export const withDefaultPlacement = (run: RunRecord): readonly RunRecord[] =>
  run.placement === 'spread' ? [] : [{ ...run, placement: 'spread' }]

/** Variants with fewer nodes, smallest first. A declared number of replicas stays. */
export const fewerNodes = (run: RunRecord, system: System): readonly RunRecord[] =>
  system.sizes.allowed
    .filter((nodes) => nodes > 1 && nodes < run.nodes && !system.sizes.isDeclared)
    .map((nodes) => ({
      ...run,
      nodes,
      members: system.members(nodes).map((member) => ({ ...member })),
    }))

/** Variants with a smaller value for one option. For example, snapshots after fewer entries need fewer operations. */
export const smallerOptions = (run: RunRecord, system: System): readonly RunRecord[] => {
  const values = readDeclaredOptions(system, run.options)
  return Object.entries(system.options).flatMap(([name, option]) => {
    const current = values[name]
    if (!('min' in option) || typeof current !== 'number') return []
    return (option.drawn ?? [])
      .filter((value) => value < current)
      .toSorted((a, b) => a - b)
      .map((value) => ({
        ...run,
        options: { ...run.options, [name]: formatOption(option, value) },
      }))
  })
}

/**
 * Returns variants in which each trigger is replaced by the time at which it fired, with the planned or the actual
 * targets. Otherwise a trigger that counts operations would stop the minimizer from removing them.
 * @param exact the times without the rounding of the executed schedule
 */
export const replaceTriggers = (
  run: RunRecord,
  { executed }: ExecutedSchedule,
  exact: readonly EpisodeTimes[] = [],
): readonly RunRecord[] => {
  // Quiet windows only hold triggers back.
  const { quiet: _, ...schedule } = run.schedule
  const { episodes } = schedule
  if (!episodes.some(({ when, until }) => when !== undefined || until !== undefined)) return []
  const done = executed.flatMap((episode) => ('skipped' in episode || episode.for <= 0 ? [] : [episode]))
  const variant = (planOf: (episode: (typeof done)[number]) => Json) =>
    withEpisodes(
      { ...run, schedule: { ...schedule, ...keepLengths(done) } },
      fitAimedEpisodes(
        done.map((episode) => {
          // A rounded time would miss the event of an aimed episode.
          if (episode.planned.aim !== undefined && episode.planned.until === undefined) return episode.planned
          const times = exact.find((one) => one.episode === episode.episode)
          return {
            at: times?.from ?? roundToTenthMs(episode.at),
            for: times
              ? Math.min(times.to, run.timeLimitS) - times.from
              : roundToTenthMs(Math.min(episode.for, run.timeLimitS - episode.at)),
            fault: episode.fault,
            plan: planOf(episode),
          }
        }),
      ),
    )
  return [variant(({ planned }) => planned.plan), variant(({ plan }) => plan)]
}

/** Variants with fewer targets in one episode. */
export const simplerTargets = (run: RunRecord): readonly RunRecord[] =>
  run.schedule.episodes.flatMap((episode, place) =>
    simplerTargetsOf(episode.plan).map((plan) =>
      withEpisodes(run, run.schedule.episodes.with(place, { ...episode, plan })),
    ),
  )

/** Target keywords, from the fewest nodes to the most. */
const targetWords = ['one', 'minority', 'majority', 'all']

/** Variants of a plan in which one list is shorter by one element, or one target word means fewer nodes. */
const simplerTargetsOf = (plan: Json): readonly Json[] => {
  if (typeof plan === 'string') return targetWords.slice(0, Math.max(0, targetWords.indexOf(plan)))
  if (Array.isArray(plan)) {
    const list = plan as readonly Json[]
    const shorter = list.length > 1 ? list.map((_, place) => list.toSpliced(place, 1)) : []
    return [...shorter, ...list.flatMap((one, at) => simplerTargetsOf(one).map((less) => list.with(at, less)))]
  }
  if (typeof plan !== 'object' || plan === null) return []
  return Object.entries(plan).flatMap(([name, value]) =>
    simplerTargetsOf(value).map((less) => ({ ...plan, [name]: less })),
  )
}

/**
 * Variants in which one fault affects all packets instead of a percentage, so that the violation depends less on luck.
 */
export const faultsOnAllPackets = (run: RunRecord): readonly RunRecord[] =>
  run.schedule.episodes.flatMap((episode, place) => {
    const sure = withAllPackets(episode)
    return sure ? [withEpisodes(run, run.schedule.episodes.with(place, sure))] : []
  })

/** Variants with one episode half as long. */
export const shorterFaults = (run: RunRecord): readonly RunRecord[] =>
  run.schedule.episodes.flatMap((episode, place) => {
    const half = Math.round(episode.for * 500) / 1000
    if (half < SHORTEST_S) return []
    return [withEpisodes(run, run.schedule.episodes.with(place, { ...episode, for: half }))]
  })

/** The spans of time without a call and without the start or end of an episode, in their order. */
const listGaps = ({ schedule: { episodes, calls = [], idle } }: RunRecord) => {
  if (episodes.some(({ at }) => at === undefined)) return []
  const moments = [
    0,
    idle?.at ?? 0,
    ...calls.map(({ at }) => at),
    ...episodes.flatMap(({ at, for: length }) => [at!, at! + length]),
  ].toSorted((a, b) => a - b)
  return moments.slice(1).map((to, nth) => ({ from: moments[nth]!, length: to - moments[nth]! }))
}

/** Variants in which one idle gap is almost removed or halved, longest gap first. */
export const shorterGaps = (run: RunRecord): readonly RunRecord[] =>
  listGaps(run)
    .filter(({ length }) => length > 4 * SHORTEST_S)
    .toSorted((a, b) => b.length - a.length)
    .flatMap(({ from, length }) => [length - SHORTEST_S, length / 2].map((by) => startSooner(run, from, by)))

/** Shortens each idle gap to at most `maxS` seconds. */
export const limitGaps = (run: RunRecord, maxS: number): RunRecord =>
  listGaps(run)
    .filter(({ length }) => length > maxS)
    .reduceRight((later, { from, length }) => startSooner(later, from + maxS / 2, length - maxS), run)

/** Removes the time before the first call or fault. */
export const withoutInitialDelay = (run: RunRecord): RunRecord => {
  const { episodes, calls = [] } = run.schedule
  if (episodes.some(({ at }) => at === undefined)) return run
  const first = Math.min(...[...calls, ...episodes, run.schedule.idle].map((one) => one?.at ?? Infinity))
  return first > SHORTEST_S ? startSooner(run, 0, first - SHORTEST_S) : run
}

/** Moves everything after the time `from` earlier by `by` s, or later if `by` is negative. */
const startSooner = (run: RunRecord, from: number, by: number): RunRecord => {
  const moved = (at: number): number => roundToTenthMs(at > from ? at - by : at)
  const { episodes, calls = [], idle } = run.schedule
  const earlier = episodes.map((episode) => {
    const at = moved(episode.at!)
    return { ...episode, at, for: roundToTenthMs(moved(episode.at! + episode.for) - at) }
  })
  const schedule = { ...run.schedule, ...(idle && { idle: { ...idle, at: moved(idle.at) } }) }
  const after = withEpisodes({ ...run, schedule }, earlier)
  return withCalls(
    after,
    calls.map((call) => ({ ...call, at: moved(call.at) })),
  )
}

/** Slows down the run: multiplies all times by `pace`, and the length of faults additionally by `stay`. */
export const slowDownRun = (run: RunRecord, pace: number, stay: number): RunRecord => {
  const { episodes, calls = [] } = run.schedule
  const longer = episodes.map((episode) => ({
    ...episode,
    ...(episode.at === undefined ? {} : { at: roundToTenthMs(episode.at * pace) }),
    for: roundToTenthMs(episode.for * pace * stay),
  }))
  return withCalls(
    withEpisodes(run, longer),
    calls.map((call) => ({ ...call, at: roundToTenthMs(call.at * pace) })),
  )
}

/** Rounds to a tenth of a millisecond. */
export const roundToTenthMs = (s: number): number => Math.round(s * 10_000) / 10_000
