/**
 * Computes chart series from the operations in a time window. Bins are aligned to multiples of their width, so that a
 * chart does not jitter while it is panned.
 */
import { NO_REASON_GIVEN } from '../../../../checkers/core/history/history.ts'
import { findQuantile } from '../../../../checkers/shared/quantiles.ts'
import { findLateLimit } from '../../late.ts'
import { lowerBound, roundStep } from '../../numbers.ts'
import { FAIL, NONE, OK, type OperationColumns, type Operations } from '../../operations/operations.ts'
import type { Outcome } from '../elements.tsx'
import type { Window } from '../view-state.ts'

/** A chart's data in time bins. `x` holds each bin's start in seconds. An extra point closes the last bin. */
export interface Series {
  readonly stepS: number
  readonly x: readonly number[]
  readonly y: readonly (readonly (number | null)[])[]
}

/** What a chart shows: all operations, or those of one kind. */
export interface OperationsOfKind {
  readonly columns: OperationColumns
  /** Index into `fs`; undefined selects all operations. */
  readonly f: number | undefined
  /** The end of the run. */
  readonly endNs: number
}

export const matchesKind = ({ columns, f }: OperationsOfKind, place: number): boolean =>
  f === undefined || columns.f[place] === f

const BINS = 160

/** Bins that cover the window plus one window length on each side, clipped to the run. */
class Bins {
  readonly stepS: number
  readonly stepNs: number
  readonly first: number
  readonly size: number

  constructor({ from, to }: Window, endNs: number) {
    const span = Math.max(1, to - from)
    this.stepS = Math.max(1e-3, roundStep(span / 1e9 / BINS))
    this.stepNs = Math.round(this.stepS * 1e9)
    this.first = Math.max(0, Math.floor((from - span) / this.stepNs))
    this.size = Math.max(1, this.at(Math.min(endNs, to + span)) + 1)
  }

  /** Returns the index of the bin that contains a time. The index may be out of range. */
  at(ns: number): number {
    return Math.floor(ns / this.stepNs) - this.first
  }

  /** Calls `visitor` for each matching operation that was invoked within the bins. */
  visit(shown: OperationsOfKind, visitor: (place: number, bin: number) => void): void {
    const { first, size, stepNs } = this
    const window = { from: first * stepNs, to: (first + size) * stepNs }
    const [start, end] = findRowsInWindow(shown.columns, window)
    for (let place = start; place < end; place++) {
      const bin = this.at(shown.columns.from[place]!)
      if (bin >= 0 && bin < size && matchesKind(shown, place)) visitor(place, bin)
    }
  }

  series(columns: readonly (readonly (number | null)[])[]): Series {
    const x = Array.from({ length: this.size + 1 }, (_, at) => Number(((this.first + at) * this.stepS).toPrecision(12)))
    const y = columns.map((column) => [...column, column.at(-1) ?? null])
    return { stepS: this.stepS, x, y }
  }
}

/** Returns the completions per second, as one series each for ok, fail and info. O(operations). */
export const computeThroughput = (shown: OperationsOfKind, window: Window): Series => {
  const bins = new Bins(window, shown.endNs)
  const counts = [0, 1, 2].map(() => new Array<number>(bins.size).fill(0))
  const { to, outcome } = shown.columns
  for (let place = 0; place < to.length; place++) {
    const bin = bins.at(to[place]!)
    // An operation that never completed ends at Infinity, which is in no bin.
    if (bin >= 0 && bin < bins.size && matchesKind(shown, place)) counts[outcome[place]!]![bin]!++
  }
  return bins.series(counts.map((column) => column.map((n) => n / bins.stepS)))
}

const stallTimes = new WeakMap<OperationColumns, readonly number[]>()

/** Returns, for each kind, after how many ns an operation stalls. O(n log n) for the first call. */
const findStallTimes = ({ columns, fs }: Operations): readonly number[] => {
  const known = stallTimes.get(columns)
  if (known !== undefined) return known
  const { from, to, f, outcome } = columns
  const latencies = fs.map((): number[] => [])
  for (let place = 0; place < from.length; place++)
    if (outcome[place] === OK) latencies[f[place]!]!.push(to[place]! - from[place]!)
  const medians = latencies.map((some) => (some.length === 0 ? 0 : findQuantile(Float64Array.from(some).sort(), 0.5)))
  const found = medians.map(findLateLimit)
  stallTimes.set(columns, found)
  return found
}

/**
 * Returns the percentage of the operations open in a bin that are on time (see `late.ts`). One with a late answer is
 * not on time until the bin of that answer, because clients that wait for a dead cluster invoke nothing. Only a bin
 * without an open operation is null. O(operations).
 */
export const computeAvailability = (shown: OperationsOfKind, window: Window, operations: Operations): Series => {
  const bins = new Bins(window, shown.endNs)
  // Each operation adds 1 where its range of bins begins, and takes it away after the end.
  const [all, good] = [new Int32Array(bins.size + 1), new Int32Array(bins.size + 1)]
  const addRange = (changes: Int32Array, first: number, last: number): void => {
    if (last < 0 || first >= bins.size) return
    changes[Math.max(0, first)]!++
    changes[Math.min(bins.size, last + 1)]!--
  }
  const { from, to, f, outcome, error } = shown.columns
  const stallNs = findStallTimes(operations)
  for (let place = 0; place < from.length; place++) {
    if (!matchesKind(shown, place)) continue
    const [first, last] = [bins.at(from[place]!), bins.at(to[place]!)]
    addRange(all, first, last)
    const isRefusal =
      outcome[place] === FAIL && (error[place] === NONE || operations.textOf(error[place]!) === NO_REASON_GIVEN)
    if (outcome[place] === OK || isRefusal)
      addRange(good, to[place]! - from[place]! > stallNs[f[place]!]! ? last : first, last)
  }
  let [open, answered] = [0, 0]
  const percentages = Array.from({ length: bins.size }, (_, bin) => {
    open += all[bin]!
    answered += good[bin]!
    return open === 0 ? null : (100 * answered) / open
  })
  return bins.series([percentages])
}

/**
 * Converts steps to uPlot's data. uPlot draws a step only up to the next value, so one before a gap would have no
 * width. It gets a second point at its end.
 */
export const closeSteps = ({ x, y }: Pick<Series, 'x' | 'y'>): [number[], ...(number | null)[][]] => {
  const points = x.flatMap((from, at) => {
    const endsAtGap = y.some((line) => line[at] !== null && line[at + 1] === null)
    return [{ at, time: from }, ...(endsAtGap ? [{ at, time: x[at + 1]! - (x[at + 1]! - from) / 1e4 }] : [])]
  })
  return [points.map(({ time }) => time), ...y.map((line) => points.map(({ at }) => line[at] ?? null))]
}

const QUANTILES = [0.5, 0.95, 0.99, 1]
export const quantileNames = ['p50', 'p95', 'p99', 'max'] as const

/** Returns latency quantiles in ms for one outcome, by invocation time. O(n log n) for a bin of n operations. */
export const latencyQuantiles = (shown: OperationsOfKind, window: Window, outcome: Outcome): Series => {
  const { columns, endNs } = shown
  const bins = new Bins(window, endNs)
  const latencies = Array.from({ length: bins.size }, (): number[] => [])
  bins.visit(shown, (place, bin) => {
    if (outcomeOf(columns, place) === outcome) latencies[bin]!.push(latencyMs(columns, place, endNs))
  })
  const sorted = latencies.map((some) => Float64Array.from(some).sort())
  return bins.series(QUANTILES.map((q) => sorted.map((some) => (some.length === 0 ? null : findQuantile(some, q)))))
}

/** Returns the rows [first, end) of the operations invoked in a window. O(log operations). */
export const findRowsInWindow = ({ from }: OperationColumns, window: Window): [number, number] => [
  lowerBound(from, window.from),
  lowerBound(from, window.to + 1),
]

/** An operation that never completed is an info. */
export const outcomeOf = ({ outcome }: OperationColumns, place: number): Outcome =>
  outcome[place] === OK ? 'ok' : outcome[place] === FAIL ? 'fail' : 'info'

/** A floor for latencies, because a logarithmic axis has no zero. Real round trips are slower than this. */
export const FASTEST_MS = 0.01

/** How long an operation took, or had taken when the run ended. */
export const latencyMs = ({ from, to }: OperationColumns, place: number, endNs: number): number =>
  Math.max(FASTEST_MS, (Math.min(to[place]!, endNs) - from[place]!) / 1e6)
