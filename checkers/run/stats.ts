/**
 * Reports counts, latencies and rate, and checks that the run has enough operations to judge. The verdict is unknown
 * (`too-few-operations`) if a kind of operation never succeeded. Never a violation.
 */
import type { Checker, CheckerPlugin, Stats } from '../core/checker.ts'
import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../core/history/history.ts'
import { readObservations } from '../shared/fault-events.ts'
import { roundToThousandths, summarizeQuantiles } from '../shared/quantiles.ts'

export interface StatsOptions {
  /** The `f`s that must succeed at least once. Defaults to every `f` that was invoked. */
  readonly needs?: readonly string[]
}

/** Reports statistics; the verdict is unknown if the run has too few successful operations. */
export const createStatsChecker =
  ({ needs }: StatsOptions = {}): Checker =>
  (history) => {
    const counts = countOperations(history)
    const reason =
      explainTooFew(counts, needs ?? [...counts.byF.keys()]) ??
      explainNoSuccess(history) ??
      (counts.okInMain === 0 ? 'no ok operation in the main phase' : undefined)
    const numbers = { stats: makeStats(history, counts) }
    return reason === undefined
      ? { valid: true, ...numbers }
      : { valid: 'unknown', code: 'too-few-operations', reason, ...numbers }
  }

interface Counts {
  readonly byF: Map<string, { ok: number; fail: number; info: number; latenciesMs: number[] }>
  ok: number
  /**
   * The number of ok operations invoked in the main phase. If the history records no phases, all ok operations count.
   */
  okInMain: number
}

/** Counts the operations of each `f` by outcome. One that never completed is an info. O(events). */
export const countOperations = (history: History): Counts => {
  const { type, process, f, partner, time } = history.columns
  const { timed } = history
  const [from, to] = findMainPhase(history)
  const counts: Counts = { byF: new Map(), ok: 0, okInMain: 0 }
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    const name = history.fs[f[position]!]!
    let entry = counts.byF.get(name)
    if (entry === undefined) {
      entry = { ok: 0, fail: 0, info: 0, latenciesMs: [] }
      counts.byF.set(name, entry)
    }
    const completion = partner[position]!
    const outcome = completion === NONE ? NONE : type[completion]
    if (outcome === FAIL) entry.fail++
    else if (outcome !== OK) entry.info++
    else {
      entry.ok++
      if (timed) entry.latenciesMs.push((time[completion]! - time[position]!) / 1e6)
      counts.ok++
      if (time[position]! >= from && time[position]! < to) counts.okInMain++
    }
  }
  return counts
}

/** Returns the start and end time (ns) of the main phase, the phase in which faults are injected. */
const findMainPhase = (history: History): readonly [from: number, to: number] => {
  let from = 0
  let to = Number.POSITIVE_INFINITY
  for (const observation of readObservations(history)) {
    if (observation.kind !== 'phase') continue
    if (observation.phase === 'main') from = observation.time
    else if (observation.time < to) to = observation.time
  }
  return [from, to]
}

/**
 * Returns the ok completions per second of the main phase, or of the whole history if it records no phases. Undefined
 * if that took no time.
 */
export const measureOkPerSecond = (history: History): number | undefined => {
  const { type, process, time } = history.columns
  if (history.length === 0 || !history.timed) return undefined
  const main = findMainPhase(history)
  const [from, to] = [Math.max(main[0], time[0]!), Math.min(main[1], time[history.length - 1]!)]
  let ok = 0
  for (let position = 0; position < history.length; position++)
    if (type[position] === OK && process[position] !== NEMESIS && from <= time[position]! && time[position]! <= to) ok++
  return to > from ? roundToThousandths(ok / ((to - from) / 1e9)) : undefined
}

const explainTooFew = ({ byF }: Counts, needs: readonly string[]): string | undefined => {
  const missing = needs.find((f) => (byF.get(f)?.ok ?? 0) === 0)
  if (missing === undefined) return undefined
  const entry = byF.get(missing)
  const rest = entry === undefined ? 'none invoked' : `${entry.fail} fail, ${entry.info} info`
  return `0 ok operations of ${missing} (${rest}), at least 1 needed`
}

/** Returns the reason for an unknown verdict if no client operation succeeded; otherwise undefined. */
export const explainNoSuccess = ({ columns, length }: History): string | undefined => {
  const { type, process } = columns
  let invoked = 0
  for (let position = 0; position < length; position++) {
    if (process[position] === NEMESIS) continue
    if (type[position] === OK) return undefined
    if (type[position] === INVOKE) invoked++
  }
  return invoked === 0 ? 'the history has no client operations' : `none of its ${invoked} operations succeeded`
}

const makeStats = (history: History, counts: Counts): Stats => {
  const numbers: Record<string, number | string> = {}
  const all: number[] = []
  for (const [f, entry] of counts.byF) {
    numbers[`ok.${f}`] = entry.ok
    numbers[`fail.${f}`] = entry.fail
    numbers[`info.${f}`] = entry.info
    Object.assign(numbers, summarizeQuantiles(`latencyMs.${f}`, entry.latenciesMs))
    for (const latency of entry.latenciesMs) all.push(latency)
  }
  const okPerSecond = measureOkPerSecond(history)
  if (okPerSecond !== undefined) numbers.okPerSecond = okPerSecond
  return Object.assign(numbers, summarizeQuantiles('latencyMs', all))
}

export default {
  summary: 'counts, latencies and rates; unknown if the run has too few operations to judge',
  check: createStatsChecker(),
} satisfies CheckerPlugin
