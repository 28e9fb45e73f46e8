/**
 * Δ-atomicity (Golab, Li and Shah, PODC 2011): the history is linearizable if every read is moved to begin Δ
 * earlier. Decided by the zones of the clusters (Gibbons and Korach, 1997): a zone lasts from the first
 * completion in a cluster to its last invocation, and no two clusters may each have a completion before an
 * invocation of the other.
 */
import { binarySearch, sortedIndices } from '../../shared/sorting.ts'
import type { Clusters } from './clusters.ts'

/** The moment of a position, by which reads can be moved. */
export type Clock = (position: number) => number

export class ClusterZones {
  /** By write: its invocation and that of the last read of it. */
  private readonly begun: Float64Array
  private readonly lastAsked: Float64Array
  /** By write: the first completion in its cluster. */
  private readonly first: Float64Array
  private readonly inOrder: Int32Array

  /** O(n log n). @param clock ascending with the positions */
  constructor({ begun, done, reads, source, asked }: Clusters, clock: Clock) {
    this.begun = Float64Array.from(begun, clock)
    this.lastAsked = new Float64Array(begun.length).fill(Number.NEGATIVE_INFINITY)
    for (let read = 0; read < reads; read++) {
      const write = source[read]!
      this.lastAsked[write] = Math.max(this.lastAsked[write]!, clock(asked[read]!))
    }
    this.first = Float64Array.from(done, clock)
    this.inOrder = sortedIndices(done)
  }

  /** Whether the history is Δ-atomic; Δ = 0 is linearizability. O(n log n), O(n) with few short zones. */
  isAtomic(delta: number): boolean {
    const { first } = this
    const last = this.begun.map((begun, write) => Math.max(begun, this.lastAsked[write]! - delta))
    const long = this.inOrder.filter((write) => first[write]! < last[write]!)
    const latest = new Float64Array(long.length)
    for (let at = 0; at < long.length; at++) {
      if (at > 0 && first[long[at]!]! < latest[at - 1]!) return false
      latest[at] = Math.max(latest[at - 1] ?? Number.NEGATIVE_INFINITY, last[long[at]!]!)
    }
    return this.inOrder.every((write) => {
      if (first[write]! < last[write]!) return true
      const before = binarySearch(0, long.length, (at) => first[long[at]!]! >= last[write]!)
      return before === 0 || first[write]! >= latest[before - 1]!
    })
  }

  /**
   * The smallest whole Δ for which the history is Δ-atomic. O(n log n log Δ).
   * @param span from the first moment to the last one, by the clock
   * @param step called before each attempt; may throw to end it
   */
  findSmallestDelta(span: number, step: () => void): number {
    if (this.isAtomic(0)) return 0
    return binarySearch(1, span + 1, (delta) => {
      step()
      return this.isAtomic(delta)
    })
  }
}
