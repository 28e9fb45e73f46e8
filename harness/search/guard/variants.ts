/** The runs with which a finding is looked for when its exact plan no longer shows it. */

import { type RunRecord, runSpec } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import { MAX_IDLE_S, type PlannedEpisode, type Schedule } from '../../../results/contracts/schedule.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RecordedOperation } from '../../plugin/recording.ts'
import { readRequestPlan, withRequestPlan } from '../../run/schedule/built-in.ts'
import { type Hunt, hasPerformanceGoals } from '../hunt/draw.ts'
import { findSetupCalls, roundToTenthMs } from '../minimize/reductions.ts'
import { hasValidSchedule } from '../minimize/valid-schedule.ts'
import { choosePolicy } from '../policy/choose.ts'
import type { CallSet } from '../sweep/call-sets.ts'
import { isOrigin } from '../sweep/relations.ts'

/** No variant is stretched beyond this length, and the seeds of a long run together last about so long; s. */
const MAX_LENGTH_S = 240
const MIN_VARIANTS = 2
/** How long the workload goes on beyond the finding's own length, s. */
const MORE_LOAD_S = 6
/** The multiples of the golden ratio spread evenly over a second. */
const POSTPONE_S = 0.618_034
/** How long after its rival a racing call begins, s. */
const OVERLAPS_S = [0, 0.0003, 0.001, 0.003, 0.01, -0.0003, -0.001]
const DAY_S = 86_400

/** The same plan in an older system, because a token that lasts longer only puts its bug off. */
export const age = (run: RunRecord): readonly RunRecord[] => {
  const { idle } = run.schedule
  if (idle === undefined || !backends[run.backend].isDeterministic) return []
  const agesS = [3 * idle.for, idle.for + DAY_S].map((forS) => Math.min(forS, MAX_IDLE_S))
  return agesS.map((forS) => ({ ...run, schedule: { ...run.schedule, idle: { ...idle, for: forS } } }))
}

/** Multiplies all times, so that a fault outlasts a timeout that has grown. The order of the events stays. */
export const stretch = (run: RunRecord, wanted: number): RunRecord => {
  const factor = Math.min(wanted, Math.max(1, MAX_LENGTH_S / run.timeLimitS))
  const scale = (s: number): number => roundToTenthMs(s * factor)
  const { episodes, calls, quiet: _, maxSystemCalls: __, ...schedule } = run.schedule
  return {
    ...run,
    timeLimitS: Math.ceil(run.timeLimitS * factor),
    schedule: {
      ...schedule,
      episodes: episodes.map((one) => ({ ...one, for: scale(one.for), ...(one.at && { at: scale(one.at) }) })),
      ...(schedule.idle && { idle: { ...schedule.idle, at: scale(schedule.idle.at) } }),
      ...(calls && { calls: calls.map((call) => ({ ...call, at: scale(call.at) })) }),
    },
  }
}

/**
 * The same faults under the whole workload. A repeated fault acts ten times as often, because a pool may have grown.
 */
export const addLoad = ({ schedule: { calls: _, idle: __, ...schedule }, ...run }: RunRecord): RunRecord => {
  const repeat = (episode: PlannedEpisode): PlannedEpisode => {
    const { times } = readRequestPlan(episode.plan)
    return times ? withRequestPlan(episode, { times: Math.min(1000, 10 * times) }) : episode
  }
  const episodes = schedule.episodes.map(repeat)
  return { ...run, timeLimitS: run.timeLimitS + MORE_LOAD_S, schedule: { ...schedule, episodes } }
}

/** Whether other calls and times would test something else than the finding does. */
export const isRigid = (run: RunRecord, { workloads }: Catalog): boolean =>
  hasPerformanceGoals(run) || workloads.get(run.workload)!.needsPlan === true

/** Whether each fault waits for its request, and so hits it whenever the calls begin. */
const isAimed = (run: RunRecord, { faults }: Catalog): boolean => {
  const { start, calls, episodes, idle } = run.schedule
  if (!start || !calls || idle || episodes.length === 0 || run.startDate?.includes('T')) return false
  return episodes.every(({ fault, at }) => at !== undefined && faults.get(fault)?.needs.includes('requests'))
}

/** Begins the plan later, so that it meets the timers in another phase, and the threads in another order. */
const postpone = (run: RunRecord, nth: number): RunRecord => {
  const move = <T extends { readonly at?: number }>(one: T): T => ({
    ...one,
    at: roundToTenthMs(one.at! + (((nth + 1) * POSTPONE_S) % 1)),
  })
  const { episodes, calls, quiet } = run.schedule
  const moved = { episodes: episodes.map(move), ...omitUndefined({ calls: calls?.map(move), quiet: quiet?.map(move) }) }
  return { ...run, timeLimitS: run.timeLimitS + 1, schedule: { ...run.schedule, ...moved } }
}

/**
 * The plan with other seeds, without end. A plan with faults at requests begins at other times instead, which keeps
 * the snapshot of its start. Every other run also has other times or more calls. Findings store how often
 * these runs show their bug, so a change of this mix weakens their evidence.
 */
export function* generateVariants(run: RunRecord, catalog: Catalog): Generator<RunRecord, never> {
  const isFixed =
    !backends[run.backend].isDeterministic || isRigid(run, catalog) || choosePolicy(run, catalog).variesOnlySeed
  const changed = run.schedule.calls ? [addLoad(run), stretch(run, 2), addLoad(stretch(run, 3)), stretch(run, 4)] : []
  const possible = changed.filter((one) => !isFixed && hasValidSchedule(one, catalog))
  const keepsSeed = !isFixed && isAimed(run, catalog)
  for (let nth = 0; ; nth++) {
    const variant = (nth % 2 === 1 && possible[(nth >> 1) % possible.length]) || run
    yield keepsSeed ? postpone(variant, nth) : { ...variant, seed: (run.seed + nth + 1) % (MAX_SEED + 1) }
  }
}

/** A check executes this many variants even if fewer would be evidence, because a change can make a bug rarer. */
export const countLeastVariants = (run: RunRecord, catalog: Catalog): number => {
  const { seeds, runsProcesses } = backends[run.backend]
  const affordable = runsProcesses ? Math.max(MIN_VARIANTS, Math.floor(MAX_LENGTH_S / run.timeLimitS)) : Infinity
  return choosePolicy(run, catalog).leastVariants ?? Math.min(seeds.finding - 1, affordable)
}

/** Whether the calls of several clients show the bug without any fault. */
export const isRace = (episodes: readonly PlannedEpisode[], { schedule }: RunRecord): boolean =>
  episodes.length === 0 && new Set(schedule.calls?.map(({ thread }) => thread)).size > 1

/**
 * A race inside one process has no request at which a search could hold a call. So each call also begins together
 * with the one before it, and a little earlier or later.
 */
export const listOverlaps = (run: RunRecord): readonly RunRecord[] => {
  const { calls = [] } = run.schedule
  return calls.flatMap((call, nth) => {
    const before = calls[nth - 1]
    if (before === undefined || before.thread === call.thread) return []
    return OVERLAPS_S.map((laterS) => {
      const moved = calls.with(nth, { ...call, at: Math.max(0, roundToTenthMs(before.at + laterS)) })
      const schedule = { ...run.schedule, calls: moved.toSorted((a, b) => a.at - b.at) }
      return { ...run, timeLimitS: run.timeLimitS + 1, schedule }
    })
  })
}

/** A hunt of the same system, workload and options. */
export const toHunt = (run: RunRecord): Hunt => {
  const drawn = { seed: true, schedule: true, rate: true, concurrency: true, placement: true } as const
  const planning = { faults: true, template: true, faultIntervalS: true, quietTimeS: true } as const
  const kept = runSpec.omit({ ...drawn, ...planning, lenientFaults: true, title: true, expect: true }).parse(run)
  return { ...kept, timeLimitS: backends[run.backend].hunt.timeLimitS }
}

/**
 * Puts each call under test in turn, between all the others. Each later call of another client is a rival. Two
 * neighbours that could have begun in the other order also do so.
 */
export const listCallSets = (calls: readonly RecordedOperation[], idle?: Schedule['idle']): readonly CallSet[] => {
  const young = calls.filter(({ at }) => at < (idle?.at ?? Infinity)).length
  const setUp = calls.length > 0 && calls[0]!.choices === undefined ? findSetupCalls(calls) : []
  const toSet = (order: readonly RecordedOperation[], nth: number): CallSet => {
    const [call, after] = [order[nth]!, order.slice(nth + 1)]
    const mayRace = (other: RecordedOperation) =>
      other.thread !== call.thread && !order.slice(nth).some((one) => isOrigin(one, other)) && !setUp.includes(call)
    const rivals = after.filter(mayRace).map((rival) => ({ call: rival, isRelated: true }))
    const late = idle?.beforeSetup && { beforeSetup: idle.beforeSetup }
    const aged = idle && nth >= young && { idle: { nth: young, for: idle.for, ...late } }
    return { readyS: 0, before: order.slice(0, nth), call, rivals, after, rank: 0, ...aged }
  }
  return calls.flatMap((call, nth) => {
    const [set, next] = [toSet(calls, nth), calls[nth + 1]]
    const maySwap = next !== undefined && next.f !== call.f && set.rivals[0]?.call === next
    return maySwap ? [set, toSet(calls.with(nth, next).with(nth + 1, call), nth)] : [set]
  })
}
