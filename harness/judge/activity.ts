/** A summary of a history for hunts and the minimizer. It is small enough to pass between processes. */

import type { History } from '../../checkers/core/history/history.ts'
import { readPlanClock } from '../../checkers/run/expiry.ts'
import { findPhaseStart } from '../../checkers/run/phases.ts'
import {
  type Episode,
  type FaultRecord,
  findObservations,
  type Json,
  readEpisodes,
} from '../../checkers/shared/fault-events.ts'
import { areNodesSilent, readUnnoticedEpisodes, tookEffect } from '../../checkers/shared/idle-episodes.ts'
import type { ExpectedAssertion } from '../../results/contracts/assertions.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import type { PlannedCall } from '../../results/contracts/schedule.ts'
import { omitUndefined } from '../../results/defined.ts'
import { readRunEvents } from '../../results/report/run-events.ts'
import { tally } from '../../results/tally.ts'

/** A client call from the main phase, with the `index` of its invocation in the history. */
export type RecordedCall = PlannedCall & { readonly index: number }

/** When an episode's fault and its heal were requested; s from the start of the main phase. */
export interface EpisodeTimes {
  readonly episode: number
  readonly from: number
  readonly to: number
}

export interface Activity {
  readonly operations: number
  /** Fault → number of episodes that the system has met. */
  readonly faults: Readonly<Record<string, number>>
  /** The indexes of those episodes in the schedule. */
  readonly effectiveEpisodes?: readonly number[]
  /** Pair of faults, such as `kill+slow` → how often one took effect while the other was active. */
  readonly together: Readonly<Record<string, number>>
  /** Absent if the leader is unknown. */
  readonly leaderChanges?: number
  readonly isLeaderInferred?: true
  /** The distinct combinations of active faults and message types (see `situations.ts`). */
  readonly situations: readonly string[]
  /** The assertions that the run was expected to reach. Absent if the system reported none. */
  readonly assertions?: readonly ExpectedAssertion[]
  /** The files that a program has written outside its data folder. */
  readonly outsideFiles?: readonly string[]
  /** The calls of the main phase, so that the minimizer can repeat them; empty if there is no violation. */
  readonly calls: readonly RecordedCall[]
  /** How long each failover took, s. Absent for a simulation. */
  readonly failoversS?: readonly number[]
  /**
   * The executed schedule rounds its times to 10 ms, which is too coarse to repeat a race. Absent if there is no
   * violation.
   */
  readonly episodeTimes?: readonly EpisodeTimes[]
  /** When the main phase began in the history, ns. Absent if there is no violation. */
  readonly mainStartNs?: number
}

export interface JudgedRun extends Pick<Activity, 'assertions'> {
  readonly run: RunRecord
  readonly verdict: VerdictRecord
}

/** Summarizes the operations, faults and leader changes of a run. Costs O(events + episodes²). */
export const measureActivity = (
  { run, verdict, assertions = [] }: JudgedRun,
  history: History,
  situations: readonly string[],
): Activity => {
  // No later run could do better with the links of nodes that never talk.
  const unnoticed = readUnnoticedEpisodes(history, areNodesSilent(history, run.nodes) ? 'unfired' : 'all')
  const noticed = readEpisodes(history).filter((one) => tookEffect(one) && !unnoticed.has(one.episode))
  const { leaders, leaderChanges, isLeaderInferred } = readRunEvents(history)
  const [outside] = findObservations(history, 'outside-files')
  return {
    operations: [...history.operations()].length,
    faults: Object.fromEntries(tally(noticed.map(({ fault }) => fault))),
    effectiveEpisodes: noticed.map(({ episode }) => episode),
    together: Object.fromEntries(tally(listOverlaps(noticed))),
    ...(leaders.length > 0 && { leaderChanges: leaderChanges.length }),
    ...(isLeaderInferred && { isLeaderInferred }),
    situations,
    ...(outside && { outsideFiles: outside.files }),
    ...(assertions.length > 0 && { assertions }),
    calls: verdict.valid === false ? listCalls(run, history) : [],
    ...(verdict.valid === false && {
      episodeTimes: listEpisodeTimes(history),
      mainStartNs: findPhaseStart(history, 'main') ?? 0,
    }),
  }
}

/** Lists the pairs of faults that were active at the same time. */
const listOverlaps = (installed: readonly Episode[]): readonly string[] =>
  installed.flatMap((one, place) =>
    installed
      .slice(place + 1)
      .filter((other) => isDuring(one.installedAt!, other) || isDuring(other.installedAt!, one))
      .map((other) => [one.fault, other.fault].toSorted().join('+')),
  )

const isDuring = (time: number, { installedAt, healedAt }: Episode): boolean =>
  time >= installedAt! && time < (healedAt ?? Number.POSITIVE_INFINITY)

const listEpisodeTimes = (history: History): readonly EpisodeTimes[] => {
  const toPlanS = readPlanClock(history)
  const starts = new Map<number, number>()
  return [...history.nemesis()].flatMap(({ time, value }) => {
    const record = (value ?? {}) as FaultRecord
    const { phase, episode } = record
    const at = toPlanS(time)
    if (phase === 'inject') starts.set(episode, at)
    if (record.phase === 'injected' && record.waitMs) starts.set(episode, starts.get(episode)! + record.waitMs / 1000)
    const from = starts.get(episode)
    return phase === 'heal' && from !== undefined ? [{ episode, from, to: at }] : []
  })
}

const listCalls = ({ concurrency }: RunRecord, history: History): readonly RecordedCall[] => {
  const begun = findPhaseStart(history, 'main') ?? 0
  const over = findPhaseStart(history, 'recovery') ?? Number.POSITIVE_INFINITY
  const toPlanS = readPlanClock(history)
  const choices = new Map(findObservations(history, 'choices').map((one) => [one.operation, one.choices]))
  return [...history.operations()]
    .map(({ invoke }) => invoke)
    .filter(({ time }) => time >= begun && time < over)
    .map(({ index, time, process, f, key, value }) => ({
      index,
      at: toPlanS(time),
      thread: (process as number) % concurrency,
      f,
      ...(key === undefined ? {} : { key: key as string | number }),
      value: value as Json,
      ...omitUndefined({ choices: choices.get(index) }),
    }))
}
