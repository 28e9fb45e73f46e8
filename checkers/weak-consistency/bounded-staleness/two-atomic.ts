/**
 * Decides 2-atomicity: whether some order respects real time and lets every read return one of the last two values
 * written.
 *
 * The algorithm is limited backtracking (LBT), which builds the order of the writes from last to first. It tries each
 * write W that could come last. Reads that began after W took effect may return only W or one other write, and that
 * other write must come directly before W. This repeats, and forms a chain of writes. A contradiction undoes only the
 * current chain. A chain that ends without a contradiction is never undone; docs/concepts/algorithms.md explains why.
 *
 * Example: write 1, write 2 and a read of 1, one after another, are 2-atomic: the read forces write 1 directly before
 * write
 * 2. With a write 3 before the read, write 1 would have to come directly before write 3, which real time forbids.
 *
 * Source: Golab, Hurwitz and Li, "On the k-Atomicity-Verification Problem", ICDCS 2013.
 */
import { NONE } from '../../core/history/history.ts'
import { sortedIndices } from '../../shared/sorting.ts'
import type { WriteClusters } from './clusters.ts'

/** Whether the operations on one key are 2-atomic. O(n log n + n × concurrency). */
export const isTwoAtomic = (clusters: WriteClusters): boolean => {
  const search = new WriteOrderSearch(clusters)
  while (search.left > 0) if (!search.candidates().some((write) => search.place(write))) return false
  return true
}

class WriteOrderSearch {
  /** The number of writes that are not yet placed in the order. */
  left: number
  /** The remaining writes by invocation and by completion, latest first. */
  private readonly byBegun: LinkedList
  private readonly byDone: LinkedList
  private readonly placed: Uint8Array
  /** The number of reads that are not yet explained. Reads are consumed from the end of the history. */
  private readsLeft: number

  constructor(private readonly clusters: WriteClusters) {
    this.left = clusters.writes
    this.byBegun = new LinkedList(sortedIndices(clusters.begun).reverse())
    this.byDone = new LinkedList(sortedIndices(clusters.done).reverse())
    this.placed = new Uint8Array(clusters.writes)
    this.readsLeft = clusters.reads
  }

  /** The unplaced writes that real time allows to come last. */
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
   * Places a write last among the remaining writes. Then places each write that the reads force to come directly before
   * it.
   * @returns false on a contradiction, after undoing its changes
   */
  place(first: number): boolean {
    const readsBefore = this.readsLeft
    const taken: number[] = []
    for (let write = first; write !== NONE;) {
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

  /** Places one write. @returns the write that must come directly before it, NONE if any may, or CONTRADICTION */
  private take(write: number): number {
    const { source, readInvoked, done } = this.clusters
    this.placed[write] = 1
    this.left--
    this.byBegun.remove(write)
    this.byDone.remove(write)
    let next = NONE
    while (this.readsLeft > 0 && readInvoked[this.readsLeft - 1]! > done[write]!) {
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

/** A doubly linked list of writes. Removals can be undone in reverse order. */
class LinkedList {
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
