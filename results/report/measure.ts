/**
 * Computes outcome counts and latencies per `f`. Only ok operations count towards latency: a timed-out operation would
 * only measure the timeout, and a failed one may have done no work.
 */

import { type History, INVOKE, NEMESIS } from '../../checkers/core/history/history.ts'
import { countOperations, measureOkPerSecond } from '../../checkers/run/stats.ts'
import { isAnswered } from '../../checkers/shared/answered.ts'
import { findQuantile } from '../../checkers/shared/quantiles.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { findLateLimit } from './late.ts'
import { formatCount, formatDuration, printableLine } from './text.ts'

export type HistoryMetrics = ReturnType<typeof sumUp>

interface KindMetrics {
  readonly f: string
  readonly ok: number
  readonly fail: number
  readonly info: number
  /** Latency quantiles in ms. Undefined if no operation was ok or the history has no timestamps. */
  readonly latency: ReturnType<typeof quantiles> | undefined
}

const sumUp = (kinds: readonly KindMetrics[], okPerSecond: number, endNs: number) => ({
  kinds,
  operations: kinds.reduce((sum, { ok, fail, info }) => sum + ok + fail + info, 0),
  ok: kinds.reduce((sum, { ok }) => sum + ok, 0),
  /** The throughput of the main phase. */
  okPerSecond,
  /** Time of the last event of a client or of the nemesis. */
  endNs,
})

/** Computes the outcome counts, latencies and throughput of a history. O(events + n log n) for n ok operations. */
export const measureHistory = (history: History): HistoryMetrics => {
  const kinds = [...countOperations(history).byF].map(([f, { latenciesMs, ...counts }]) => ({
    f,
    ...counts,
    latency: latenciesMs.length > 0 ? quantiles(latenciesMs) : undefined,
  }))
  return sumUp(kinds, measureOkPerSecond(history) ?? 0, history.columns.time[history.length - 1] ?? 0)
}

/** Counts the late answers of a history (see `late.ts`). O(events). */
export const countLateAnswers = (history: History, { kinds }: HistoryMetrics): number => {
  if (!history.timed) return 0
  const { type, process, f, partner, time } = history.columns
  const mediansMs = new Map(kinds.map((kind) => [kind.f, kind.latency?.p50 ?? 0]))
  const limits = history.fs.map((name) => findLateLimit(Math.round((mediansMs.get(name) ?? 0) * 1e6)))
  let late = 0
  for (let at = 0; at < history.length; at++) {
    if (type[at] !== INVOKE || process[at] === NEMESIS || !isAnswered(history, at)) continue
    if (time[partner[at]!]! - time[at]! > limits[f[at]!]!) late++
  }
  return late
}

/** Reads the same numbers from a verdict, for a run whose history is gone. */
export const readStoredMetrics = ({ checkers }: VerdictRecord): HistoryMetrics => {
  const stats = checkers.stats?.stats ?? {}
  const read = (name: string): number => Number(stats[name] ?? 0)
  const fs = Object.keys(stats).flatMap((name) => (name.startsWith('ok.') ? name.slice('ok.'.length) : []))
  const kinds = fs.map((f) => {
    const [p50, p99, max] = ['p50', 'p99', 'max'].map((name) => read(`latencyMs.${f}.${name}`))
    const latency = `latencyMs.${f}.max` in stats ? { p50: p50!, p99: p99!, max: max! } : undefined
    return { f, ok: read(`ok.${f}`), fail: read(`fail.${f}`), info: read(`info.${f}`), latency }
  })
  return sumUp(kinds, read('okPerSecond'), 0)
}

const quantiles = (latencies: readonly number[]) => {
  const sorted = Float64Array.from(latencies).sort()
  const [p50, p99, max] = [0.5, 0.99, 1].map((q) => findQuantile(sorted, q))
  return { p50: p50!, p99: p99!, max: max! }
}

/** The headers of the table of outcomes and latencies per `f`, on the console and on the page. */
export const outcomeTableHeaders: readonly string[] = ['f', 'ok', 'fail', 'info', 'p50', 'p99', 'max']

export const formatOutcomeRows = ({ kinds }: HistoryMetrics): readonly (readonly string[])[] =>
  kinds.map(({ f, ok, fail, info, latency }) => [
    printableLine(f, 60),
    formatCount(ok),
    formatCount(fail),
    formatCount(info),
    ...(latency === undefined
      ? ['', '', '']
      : [formatDuration(latency.p50), formatDuration(latency.p99), formatDuration(latency.max)]),
  ])

/** Returns the performance figures that Maelstrom users optimize, where they were measured. */
export const listPerformanceFigures = ({ checkers }: VerdictRecord) => {
  const stats = checkers.performance?.stats ?? {}
  const stable = ['p50', 'p99', 'max'].map((one) => `${one} ${formatDuration(Number(stats[`stableMs.${one}`]))}`)
  return [
    ...('messagesPerOp' in stats
      ? [
          {
            name: 'messages between servers per operation',
            text: Number(stats.messagesPerOp).toFixed(1),
          },
        ]
      : []),
    ...Object.entries(stats).flatMap(([name, times]) =>
      name.startsWith('refusals.')
        ? [
            {
              name: printableLine(name.replace('refusals.', 'answers with '), 60),
              text: formatCount(Number(times)),
            },
          ]
        : [],
    ),
    ...('stableMs.max' in stats ? [{ name: 'stable latency', text: stable.join(', ') }] : []),
  ]
}
