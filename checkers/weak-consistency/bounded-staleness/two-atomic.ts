/**
 * 2-atomicity: some order respects real time and lets every read return the last value written or the one before.
 * Limited backtracking (LBT; Golab, Li and Shah, PODC 2011) places the writes from the last one back;
 * docs/algorithms.md explains why a choice is final.
 */
import { NONE } from '../../core/history/history.ts'
import { sortedIndices } from '../../shared/sorting.ts'
import type { Clusters } from './clusters.ts'

/** O(n log n + n × concurrency). */
export const isTwoAtomic = (clusters: Clusters): boolean => {
  const placing = new Placing(clusters)
  while (placing.left > 0)
    if (!placing.candidates().some((write) => placing.place(write))) return false
  return true
}

class Placing {
  /** Number of remaining writes. */
  left: number
  /** The remaining writes by invocation and by completion, latest first. */
  private readonly byBegun: Chain
  private readonly byDone: Chain
  private readonly placed: Uint8Array
  /** Reads from this number on are placed. */
  private readsLeft: number

  constructor(private readonly clusters: Clusters) {
    this.left = clusters.writes
    this.byBegun = new Chain(sortedIndices(clusters.begun).reverse())
    this.byDone = new Chain(sortedIndices(clusters.done).reverse())
    this.placed = new Uint8Array(clusters.writes)
    this.readsLeft = clusters.reads
  }

  /** The writes that can be the last one of those that remain. */
  candidates(): number[] {
    const { begun, done } = this.clusters
    const last = this.byBegun.first()
    const found = [last]
    for (let write = this.byDone.first(); write !== NONE; write = this.byDone.after(write)) {
      if (done[write]! < begun[last]!) break
      if (write !== last) found.push(write)
    }
    return found
  }

  /**
   * Places a write and those that must come just before it. @returns false, with nothing changed, if that is
   * impossible
   */
  place(first: number): boolean {
    const readsBefore = this.readsLeft
    const taken: number[] = []
    for (let write = first; write !== NONE; ) {
      taken.push(write)
      const next = this.canBeLast(write) ? this.take(write) : CONTRADICTION
      if (next !== CONTRADICTION) {
        write = next
        continue
      }
      this.readsLeft = readsBefore
      for (const one of taken.reverse()) if (this.placed[one] === 1) this.putBack(one)
      return false
    }
    return true
  }

  private canBeLast(write: number): boolean {
    const { begun, done } = this.clusters
    let other = this.byBegun.first()
    if (other === write) other = this.byBegun.after(write)
    return other === NONE || done[write]! >= begun[other]!
  }

  /** @returns the write that must come just before it, NONE, or CONTRADICTION */
  private take(write: number): number {
    const { source, asked, done } = this.clusters
    this.placed[write] = 1
    this.left--
    this.byBegun.remove(write)
    this.byDone.remove(write)
    let next = NONE
    while (this.readsLeft > 0 && asked[this.readsLeft - 1]! > done[write]!) {
      const seen = source[--this.readsLeft]!
      if (this.placed[seen] === 1) continue
      if (next !== NONE && next !== seen) return CONTRADICTION
      next = seen
    }
    return next
  }

  private putBack(write: number): void {
    this.placed[write] = 0
    this.left++
    this.byBegun.restore(write)
    this.byDone.restore(write)
  }
}

const CONTRADICTION = -2

/** A sorted list from which writes are removed, and restored last in, first out. */
class Chain {
  private readonly next: Int32Array
  private readonly previous: Int32Array
  private readonly end: number

  constructor(order: Int32Array) {
    this.end = order.length
    this.next = new Int32Array(order.length + 1).fill(this.end)
    this.previous = new Int32Array(order.length + 1).fill(this.end)
    let before = this.end
    for (const item of order) {
      this.next[before] = item
      this.previous[item] = before
      before = item
    }
    this.next[before] = this.end
    this.previous[this.end] = before
  }

  first(): number {
    return this.after(this.end)
  }

  after(item: number): number {
    const next = this.next[item]!
    return next === this.end ? NONE : next
  }

  remove(item: number): void {
    this.next[this.previous[item]!] = this.next[item]!
    this.previous[this.next[item]!] = this.previous[item]!
  }

  restore(item: number): void {
    this.next[this.previous[item]!] = item
    this.previous[this.next[item]!] = item
  }
}
