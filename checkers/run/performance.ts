/**
 * Checks that a run meets its goals for latency, messages per operation and availability, such as those of the Gossip
 * Glomers challenges. Latency and availability are measured in the main phase. As in Maelstrom, messages per operation
 * are counted up to the end of the final reads. If a slow host may explain a missed goal, the verdict is unknown. O(n
 * log n).
 */

import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, NONE } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { isAnswered } from '../shared/answered.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { findObservations } from '../shared/fault-events.ts'
import { makeAnomaly } from '../shared/format.ts'
import { roundToThousandths, summarizeQuantiles } from '../shared/quantiles.ts'
import { findPhaseStart } from './phases.ts'
import { HostSpeed, type RequestedLoad } from './slow-host.ts'

export interface PerformanceGoals {
  /** The highest allowed latency in ms for each quantile (`p50`, `p99`, `max`). */
  readonly latencyMs: Readonly<Record<string, number>>
  /** The limit on messages between servers, per operation. */
  readonly messagesPerOp: number | undefined
  /** The minimum share of operations that must be answered, from 0 to 1. */
  readonly availability: number | undefined
  /**
   * The requested load and latency. Set only if schism routes the messages itself, because only then can it detect a
   * slow host.
   */
  readonly requested?: RequestedLoad | undefined
}

/** A goal that the run has missed. */
interface MissedGoal {
  readonly anomaly: Anomaly
  readonly isExcused: boolean
}

interface Limit {
  readonly type: string
  readonly what: string
  readonly unit: string
  readonly found: number | undefined
  readonly max: number
  isExcused(host: HostSpeed, found: number): boolean
}

type NumericStats = Readonly<Record<string, number>>

/**
 * Creates a checker for the given performance goals.
 * @param convergence a checker that measures `stableMs`, the time until an update is visible everywhere. If it is
 * given, the latency goals apply to that time instead of the latency of operations.
 */
export const createPerformanceChecker = (goals: PerformanceGoals, convergence?: Checker): Checker =>
  withRules(
    [
      Object.keys(goals.latencyMs).length > 0 && runRules['too-slow'],
      goals.messagesPerOp !== undefined && runRules['too-many-messages'],
      goals.availability !== undefined && runRules.unavailable,
    ],
    (history, limits) =>
      defineChecker('performance', () => {
        const main = measureMainPhase(history)
        const stable = Object.entries(convergence?.(history, limits).stats ?? {}).filter(([name]) =>
          name.startsWith('stableMs.'),
        )
        const stats = {
          ...summarizeQuantiles('latencyMs', main.latencies),
          ...countMessages(history),
          ...Object.fromEntries(stable),
        } as NumericStats
        const host =
          goals.requested && main.hasEnded
            ? new HostSpeed(history, goals.requested, main.count, main.busyMs)
            : undefined
        const all = listLimits(goals, stats, convergence !== undefined)
        const misses = [
          ...all.flatMap((limit) => findMiss(limit, host) ?? []),
          ...findUnavailable(history, main, goals, host),
        ]
        return conclude(misses, all, stats, host)
      })(history, limits),
  )

const conclude = (
  misses: readonly MissedGoal[],
  limits: readonly Limit[],
  stats: NumericStats,
  host: HostSpeed | undefined,
): Verdict => {
  const anomalies = misses.filter(({ isExcused }) => !isExcused).map(({ anomaly }) => anomaly)
  if (anomalies.length === 0 && misses.length > 0) {
    const missed = misses.map(({ anomaly }) => anomaly.summary).join('; ')
    const reason = `${host!.describe()}. That may be why ${missed}`
    return { valid: 'unknown', code: 'starved-host', reason, stats }
  }
  if (misses.length === 0 && limits.length > 0 && host?.hasSpoiledLoad) {
    const reason = `${host.describe()}. That is too little load to judge the limits`
    return { valid: 'unknown', code: 'starved-host', reason, stats }
  }
  const unmeasured = limits.filter(({ found }) => found === undefined)
  const reasons = unmeasured.map(({ what }) => `${what} was not measured`)
  return { ...makeVerdict(anomalies, reasons, stats, undefined), notes: host?.listNotes() ?? [] }
}

const listLimits = (goals: PerformanceGoals, stats: NumericStats, isStable: boolean): readonly Limit[] => {
  const [name, latency] = isStable ? ['stableMs', 'stable latency'] : ['latencyMs', 'latency']
  const limits = Object.entries(goals.latencyMs).map(
    ([quantile, max]): Limit => ({
      type: 'too-slow',
      what: `the ${latency} (${quantile})`,
      unit: ' ms',
      found: stats[`${name}.${quantile}`],
      max,
      isExcused: (host, found) => host.explainsLatency(quantile, found, max),
    }),
  )
  const { messagesPerOp: max } = goals
  if (max !== undefined)
    limits.push({
      type: 'too-many-messages',
      what: 'the number of messages per operation',
      unit: '',
      found: stats.messagesPerOp,
      max,
      isExcused: (host, found) => host.explainsMessages(found, max),
    })
  return limits
}

const findMiss = (limit: Limit, host: HostSpeed | undefined): MissedGoal | undefined => {
  const { type, what, unit, found, max } = limit
  if (found === undefined || found <= max) return undefined
  const summary = `${what} is ${found}${unit}: expected at most ${max}${unit}`
  const isExcused = host !== undefined && limit.isExcused(host, found)
  return { anomaly: { type, summary, ops: [] }, isExcused }
}

const findUnavailable = (
  history: History,
  { count, unanswered }: ReturnType<typeof measureMainPhase>,
  { availability = 0, requested }: PerformanceGoals,
  host: HostSpeed | undefined,
): readonly MissedGoal[] => {
  const isTooMany = (failures: number): boolean => (count - failures) / count < availability
  if (!isTooMany(unanswered.length)) return []
  const summary = `${unanswered.length} of ${count} operations failed or timed out: expected answers to ${100 * availability} %`
  const refused = unanswered.filter((at) => measureMs(history, at) < (requested?.timeoutMs ?? 0))
  const isExcused = host?.explainsTimeouts === true && !isTooMany(refused.length)
  return [{ anomaly: makeAnomaly(history, 'unavailable', summary, unanswered.slice(0, 3)), isExcused }]
}

const measureMs = ({ columns: { partner, time } }: History, position: number): number =>
  partner[position] === NONE ? 0 : (time[partner[position]!]! - time[position]!) / 1e6

/** The positions of the client invocations before the time `end` (ns). */
const listInvocations = (history: History, end: number): readonly number[] => {
  const { type, process, time } = history.columns
  const positions: number[] = []
  for (let position = 0; position < history.length && time[position]! < end; position++)
    if (type[position] === INVOKE && process[position] !== NEMESIS) positions.push(position)
  return positions
}

const measureMainPhase = (history: History) => {
  const end = findPhaseStart(history, 'recovery')
  const latencies: number[] = []
  const unanswered: number[] = []
  let busyMs = 0
  for (const position of listInvocations(history, end ?? Number.POSITIVE_INFINITY)) {
    const durationMs = measureMs(history, position)
    busyMs += durationMs
    if (isAnswered(history, position)) latencies.push(durationMs)
    // In an interrupted run, unanswered operations may simply have been cut off, so they do not count.
    else if (end !== undefined) unanswered.push(position)
  }
  const count = latencies.length + unanswered.length
  return { count, latencies, unanswered, busyMs, hasEnded: end !== undefined }
}

const countMessages = (history: History): NumericStats => {
  const messages = findObservations(history, 'messages').at(-1)
  const operations = messages === undefined ? 0 : listInvocations(history, messages.time).length
  if (messages === undefined || operations === 0) return {}
  const refusals = Object.entries(messages.refusals ?? {})
  return {
    messages: messages.all,
    ...Object.fromEntries(refusals.map(([kind, times]) => [`refusals.${kind}`, times])),
    messagesPerOp: roundToThousandths(messages.betweenServers / operations),
  }
}
