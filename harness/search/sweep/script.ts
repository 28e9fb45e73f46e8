/** Turns a set of calls and some episodes into the schedule of a small run. */
import {
  type PlannedCall,
  type PlannedEpisode,
  type Schedule,
  toPlannedCall,
} from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint, Recording } from '../../plugin/recording.ts'
import { isBefore } from '../../run/schedule/times.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import type { CoverageGoal } from './agenda.ts'
import type { CallSet } from './call-sets.ts'

/** The time between two calls that must not overlap, s. It is added to their durations in the sample. */
export const GAP_S = 0.05
/** The time in which a system may react to a fault, before clients look at the result; s. */
export const REACTION_S = 0.2

export interface Script {
  /** The calls up to the one under test. */
  readonly calls: readonly PlannedCall[]
  /** The calls at the end. Their times are ignored. */
  readonly after: readonly PlannedCall[]
  readonly episodes: readonly PlannedEpisode[]
  /** Further faults act after this time, s. */
  readonly fromS: number
  /** Set if the calls are the whole sample. */
  readonly isBusy?: true
  /** Set if the calls are the first that the system gets. Others follow a warm start. */
  readonly isCold?: true
  /** Further faults act after it. */
  readonly idle?: NonNullable<Schedule['idle']>
}

/** A script with a fault. Its rank is 0 for the likeliest way to fail, and 2 for one that seldom finds a bug. */
export interface FaultCase {
  readonly goal: CoverageGoal
  readonly script: Script
  readonly rank: number
  /** Whether it belongs to the first level. */
  readonly isBasic?: boolean | undefined
  /** One of its calls that is related to no other. */
  readonly bystander?: PlannedCall | undefined
}

export type NamedFaultPoint = FaultPoint & { readonly fault: string }

export const toEpisode = ({ at, for: length, fault, plan }: NamedFaultPoint): PlannedEpisode => ({
  at,
  for: length,
  fault,
  plan,
})

export const toScript = ({ readyS, before, call, after, idle }: CallSet): Script => {
  let next = readyS + GAP_S
  const calls = [...before, call].map((one) => {
    const at = roundToTenthMs(next)
    next += GAP_S + 2 * (one.endS - one.at)
    return toPlannedCall(one, at)
  })
  const findStart = (nth: number): number => roundToTenthMs(calls.at(nth)!.at - GAP_S / 5)
  const script = { calls, after, episodes: [], fromS: findStart(-1) }
  if (idle === undefined) return script
  const { nth, ...rest } = idle
  return { ...script, idle: { at: rest.beforeSetup ? 0 : findStart(nth), ...rest } }
}

export const findEndOfFaults = ({ episodes }: Pick<Script, 'episodes'>): number =>
  Math.max(0, ...episodes.map(({ at = 0, for: length }) => at + length))

/** Two episodes of one fault cannot overlap. */
export const overlapsOwnFault = (point: NamedFaultPoint, { episodes }: Script): boolean =>
  episodes.some(({ fault, at = 0, for: length }) => fault === point.fault && isBefore(point.at, at + length))

/** A workload refuses a planned call that lacks the origin of its input. That order has not been tried then. */
export const isLastCallUnsent = ({ calls, isBusy }: Script, recording: Recording | undefined): boolean => {
  const last = recording?.calls[calls.length - 1]
  return !isBusy && last?.outcome === 'fail' && last.endS === last.at
}

/** Whether all episodes have taken effect. Those of a run without a verdict do not count. */
export const hasTakenEffect = ({ episodes }: Script, { verdict, activity }: RunResult): boolean =>
  verdict.valid !== 'unknown' &&
  Object.values(activity?.faults ?? {}).reduce((sum, count) => sum + count, 0) >= episodes.length

/** The fault has met its request, and cannot act on it. An answer without a body cannot be cut, for example. */
export const isImpossible = ({ episodes }: Script, { recording, verdict }: RunResult): boolean =>
  episodes.length === 1 &&
  verdict.reasons.map(({ code }) => code).join() === 'fault-without-effect' &&
  recording?.events.some(({ type }) => type === 'trap') === true

/** @param endS faults can act until then. Later calls of the script are left out */
export const toSchedule = (script: Script, endS: number): { schedule: Schedule; timeLimitS: number } => {
  const end = roundToTenthMs(endS + REACTION_S)
  const after = script.after.map((call, place) => toPlannedCall(call, roundToTenthMs(end + place * GAP_S)))
  const calls = [...script.calls.filter(({ at }) => at <= end), ...after]
  const isIdle = after.length === 0 && findEndOfFaults(script) < endS
  return {
    schedule: {
      ...(script.isCold && { start: 'idle' }),
      ...(script.idle && { idle: script.idle }),
      ...(isIdle && { quiet: [{ at: roundToTenthMs(endS), for: REACTION_S }] }),
      episodes: [...script.episodes],
      calls,
    },
    timeLimitS: Math.ceil(end + after.length * GAP_S + 1),
  }
}
