/**
 * Whether a run meets goals for latency, messages per operation and availability, such as those of the Gossip Glomers
 * challenges. Only the operations of the main phase count. O(n log n).
 */
import type { Anomaly, Checker } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { readObservations } from '../shared/fault-events.ts'
import { makeAnomaly } from '../shared/format.ts'
import { roundToThousandths, summarizeQuantiles } from '../shared/quantiles.ts'
import { isAnswer } from './availability.ts'

export interface Goals {
  /** By quantile (`p50`, `p99`, `max`), ms. */
  readonly latencyMs: Readonly<Record<string, number>>
  /** Between servers. */
  readonly messagesPerOp: number | undefined
  /** The share of operations that get an answer, 0 to 1. */
  readonly availability: number | undefined
}

/** @param convergence a checker that measures `stableMs`. The goals for latency then apply to that, and not to operations. */
export const performanceWithin =
  (goals: Goals, convergence?: Checker): Checker =>
  (history, limits) =>
    defineChecker('performance', () => {
      const { stats: measured, unanswered, count } = measure(history)
      const stable = Object.entries(convergence?.(history, limits).stats ?? {}).filter(([name]) =>
        name.startsWith('stableMs.'),
      )
      const stats = { ...measured, ...Object.fromEntries(stable) } as Readonly<
        Record<string, number>
      >
      const reasons: string[] = []
      const limit = (
        type: string,
        what: string,
        found: number | undefined,
        most: number | undefined,
        unit = '',
      ): Anomaly | undefined => {
        if (most !== undefined && found === undefined) reasons.push(`${what} was not measured`)
        return found! > most!
          ? {
              type,
              summary: `${what} is ${found}${unit}: expected at most ${most}${unit}`,
              ops: [],
            }
          : undefined
      }
      const [name, latency] = convergence
        ? ['stableMs', 'stable latency']
        : ['latencyMs', 'latency']
      const { availability = 0 } = goals
      const summary = `${unanswered.length} of ${count} operations failed or timed out: expected answers to ${100 * availability} %`
      const anomalies = [
        ...Object.entries(goals.latencyMs).map(([quantile, most]) =>
          limit(
            'too-slow',
            `the ${latency} (${quantile})`,
            stats[`${name}.${quantile}`],
            most,
            ' ms',
          ),
        ),
        limit(
          'too-many-messages',
          'the number of messages per operation',
          stats.messagesPerOp,
          goals.messagesPerOp,
        ),
        (count - unanswered.length) / count < availability
          ? makeAnomaly(history, 'unavailable', summary, unanswered.slice(0, 3))
          : undefined,
      ]
      return makeVerdict(anomalies, reasons, stats, undefined)
    })(history, limits)

const measure = (history: History) => {
  const { type, process, partner, time } = history.columns
  const observations = readObservations(history)
  const end =
    observations.find((one) => one.kind === 'phase' && one.phase === 'recovery')?.time ??
    Number.POSITIVE_INFINITY
  const latencies: number[] = []
  const unanswered: number[] = []
  for (let position = 0; position < history.length && time[position]! < end; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    if (isAnswer(history, position))
      latencies.push((time[partner[position]!]! - time[position]!) / 1e6)
    // The end of an interrupted run has cut operations off.
    else if (Number.isFinite(end)) unanswered.push(position)
  }
  const count = latencies.length + unanswered.length
  const messages = observations.find((one) => one.kind === 'messages')
  const sent = messages?.kind === 'messages' &&
    count > 0 && {
      messages: messages.all,
      ...Object.fromEntries(
        Object.entries(messages.refusals ?? {}).map(([kind, times]) => [`refusals.${kind}`, times]),
      ),
      messagesPerOp: roundToThousandths(messages.betweenServers / count),
    }
  return { count, unanswered, stats: { ...summarizeQuantiles('latencyMs', latencies), ...sent } }
}
