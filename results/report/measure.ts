/**
 * Computes outcome counts and latencies per `f`. Only ok operations count towards latency: a timed-out operation would
 * only measure the timeout, and a failed one may have done no work.
 */

import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../checkers/core/history/history.ts'
import { readObservations } from '../../checkers/shared/fault-events.ts'
import { findQuantile } from '../../checkers/shared/quantiles.ts'
import type { VerdictRecord } from '../run.ts'
import { formatCount, formatDuration, printableLine } from './text.ts'

export type HistoryMetrics = ReturnType<typeof measureHistory>

/** Computes the outcome counts, latencies and throughput of a history. O(events + n log n) for n ok operations. */
export const measureHistory = (history: History) => {
  const { time, type, process, partner, f } = history.columns
  const { timed } = history
  const recovery = readObservations(history).find((one) => one.kind === 'phase' && one.phase === 'recovery')
  const until = recovery?.time ?? Number.POSITIVE_INFINITY
  const tallies = history.fs.map(() => ({ ok: 0, fail: 0, info: 0, latencies: [] as number[] }))
  let first = -1
  let last = 0
  let done = 0
  for (let position = 0; position < history.length; position++) {
    if (process[position] === NEMESIS) continue
    if (first < 0) first = time[position]!
    if (time[position]! <= until) {
      last = time[position]!
      if (type[position] === OK) done++
    }
    if (type[position] !== INVOKE) continue
    const tally = tallies[f[position]!]!
    const end = partner[position]!
    if (end !== NONE && type[end] === OK) {
      tally.ok++
      tally.latencies.push((time[end]! - time[position]!) / 1e6)
    } else if (end !== NONE && type[end] === FAIL) tally.fail++
    else tally.info++
  }
  const kinds = tallies
    .map(({ latencies, ...counts }, id) => ({
      f: history.fs[id]!,
      ...counts,
      /** Latency quantiles in ms. Undefined if no operation was ok or the history has no timestamps. */
      latency: timed && latencies.length > 0 ? quantiles(latencies) : undefined,
    }))
    .filter(({ ok, fail, info }) => ok + fail + info > 0)
  return {
    kinds,
    operations: kinds.reduce((sum, { ok, fail, info }) => sum + ok + fail + info, 0),
    ok: kinds.reduce((sum, { ok }) => sum + ok, 0),
    /** Throughput up to the recovery phase or, without one, up to the last client event. */
    okPerSecond: timed && last > first ? done / ((last - first) / 1e9) : 0,
    /** Time of the last event of a client or of the nemesis. */
    endNs: history.length === 0 ? 0 : time[history.length - 1]!,
  }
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
