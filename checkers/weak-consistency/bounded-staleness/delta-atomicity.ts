/**
 * Decides Δ-atomicity (Golab, Li and Shah, PODC 2011): whether the history becomes linearizable when every read is
 * invoked Δ earlier.
 *
 * It uses the zone test of Gibbons and Korach (1997). The zone of a cluster lies between its first completion and its
 * last invocation. If the completion comes first (a forward zone), the register must hold the cluster's value
 * throughout the zone. The history is linearizable unless two forward zones overlap or a forward zone contains a
 * backward one.
 *
 * Example: write 1 runs from 0 to 1, write 2 from 2 to 3, and a read invoked at 8 returns 1. The forward zone [1, 8] of
 * value 1 contains the backward zone [2, 3] of value 2. Moving the read to 3 resolves the conflict, so the smallest Δ
 * is 5.
 *
 * One test costs O(n log n); a binary search finds the smallest Δ.
 */
import { binarySearch, sortedIndices } from '../../shared/sorting.ts'
import type { WriteClusters } from './clusters.ts'

/** Maps a position in the history to a time, in the unit of Δ. */
export type PositionToTime = (position: number) => number

export class ClusterZones {
  /** For each write: its invocation time, and the latest invocation time of a read that returned its value. */
  private readonly begun: Float64Array
  private readonly lastReadInvoked: Float64Array
  /** For each write: the time at which the write or a read of it first completed. */
  private readonly first: Float64Array
  private readonly inOrder: Int32Array

  /** O(n log n). @param clock converts history positions to times; it must be monotonic */
  constructor({ begun, done, reads, source, readInvoked }: WriteClusters, clock: PositionToTime) {
    this.begun = Float64Array.from(begun, clock)
    this.lastReadInvoked = new Float64Array(begun.length).fill(Number.NEGATIVE_INFINITY)
    for (let read = 0; read < reads; read++) {
      const write = source[read]!
      this.lastReadInvoked[write] = Math.max(this.lastReadInvoked[write]!, clock(readInvoked[read]!))
    }
    this.first = Float64Array.from(done, clock)
    this.inOrder = sortedIndices(done)
  }

  /** Whether the history is Δ-atomic; Δ = 0 is linearizability. O(n log n). */
  isAtomic(delta: number): boolean {
    const { first } = this
    const last = this.begun.map((begun, write) => Math.max(begun, this.lastReadInvoked[write]! - delta))
    const forward = this.inOrder.filter((write) => first[write]! < last[write]!)
    const latest = new Float64Array(forward.length)
    for (let at = 0; at < forward.length; at++) {
      if (at > 0 && first[forward[at]!]! < latest[at - 1]!) return false
      latest[at] = Math.max(latest[at - 1] ?? Number.NEGATIVE_INFINITY, last[forward[at]!]!)
    }
    return this.inOrder.every((write) => {
      if (first[write]! < last[write]!) return true
      const before = binarySearch(0, forward.length, (at) => first[forward[at]!]! >= last[write]!)
      return before === 0 || first[write]! >= latest[before - 1]!
    })
  }

  /**
   * The smallest integer Δ for which the history is Δ-atomic. O(n log n log span).
   * @param span the duration of the history, in clock units
   * @param step called before each attempt; may throw to abort the search
   */
  findSmallestDelta(span: number, step: () => void): number {
    if (this.isAtomic(0)) return 0
    return binarySearch(1, span + 1, (delta) => {
      step()
      return this.isAtomic(delta)
    })
  }
}
