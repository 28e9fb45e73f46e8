/**
 * Indexes the timeline's operations, so that drawing a frame costs time per pixel rather than per operation, at any
 * zoom and without sampling.
 *
 * A counting sort groups the operations by lane and keeps them in time order. Prefix sums record the fails, infos and
 * busy time. A time range then takes two searches to find, and one subtraction to summarize.
 *
 * Example: a lane's operations start at 0, 10, 20 and 30 and end as ok, fail, fail, ok, so `fails` is [0, 0, 1, 2, 2].
 * Entries 1 and 2 start between 5 and 25, so that range has fails[3] - fails[1] = 2 fails.
 *
 * Building takes O(operations). A search takes O(log d), where d is the distance from its starting point (exponential
 * search; Bentley and Yao, 1976).
 */
import { lowerBound } from '../../numbers.ts'
import { FAIL, INFO, OPEN, type Operations } from '../../operations/operations.ts'
import type { Lanes } from './lanes.ts'

export class LaneIndex {
  /** Operation rows, grouped by lane and in time order within each lane. */
  readonly places: Uint32Array
  /** Where each lane begins in `places`; the last entry is the end. */
  readonly starts: Uint32Array
  /** The start and end of each bar in ns, parallel to `places`. */
  readonly from: Float64Array
  readonly until: Float64Array
  /** Prefix sums over `places`: entry i counts the fails, or the infos, among the first i operations. */
  readonly fails: Uint32Array
  readonly infos: Uint32Array
  /** Prefix sums of the bars' durations, in ns. */
  readonly busy: Float64Array

  /** @param matches a mask of the operations to index; all by default */
  constructor(operations: Operations, lanes: Lanes, matches?: Uint8Array) {
    const { laneOf, until } = lanes
    const { outcome, from } = operations.columns
    this.starts = starts(laneOf, lanes.processes.length, matches)
    const shown = this.starts.at(-1)!
    this.places = new Uint32Array(shown)
    this.from = new Float64Array(shown)
    this.until = new Float64Array(shown)
    const next = this.starts.slice()
    for (let place = 0; place < operations.length; place++) {
      if (matches?.[place] === 0) continue
      const at = next[laneOf[place]!]!++
      this.places[at] = place
      this.from[at] = from[place]!
      this.until[at] = until[place]!
    }
    this.fails = new Uint32Array(shown + 1)
    this.infos = new Uint32Array(shown + 1)
    this.busy = new Float64Array(shown + 1)
    for (let at = 0; at < shown; at++) {
      const one = outcome[this.places[at]!]!
      this.fails[at + 1] = this.fails[at]! + (one === FAIL ? 1 : 0)
      this.infos[at + 1] = this.infos[at]! + (one === INFO || one === OPEN ? 1 : 0)
      this.busy[at + 1] = this.busy[at]! + this.until[at]! - this.from[at]!
    }
  }

  /** How many operations are shown. */
  get shown(): number {
    return this.places.length
  }

  /** The operations of a lane that are at least partly within a window, as a range of `places`. */
  within(lane: number, from: number, to: number): readonly [first: number, end: number] {
    const begin = this.starts[lane]!
    const first = this.after(lane, from, begin)
    const before = first - 1
    const reaches = before >= begin && this.until[before]! >= from
    return [reaches ? before : first, this.after(lane, to, first)]
  }

  /**
   * Returns the first index, from `low` on, of an operation in the lane that starts at or after `ns`; else the lane's
   * end.
   */
  after(lane: number, ns: number, low: number): number {
    const end = this.starts[lane + 1]!
    // Search exponentially: drawing asks for one pixel after another, so the answer is usually near `low`.
    let step = 1
    let high = low
    while (high < end && this.from[high]! < ns) {
      low = high + 1
      high += step
      step *= 2
    }
    return lowerBound(this.from, ns, low, Math.min(high, end))
  }
}

const starts = (laneOf: Int32Array, lanes: number, matches: Uint8Array | undefined): Uint32Array => {
  const counts = new Uint32Array(lanes + 1)
  for (let place = 0; place < laneOf.length; place++) if (matches?.[place] !== 0) counts[laneOf[place]! + 1]!++
  for (let lane = 0; lane < lanes; lane++) counts[lane + 1]! += counts[lane]!
  return counts
}
