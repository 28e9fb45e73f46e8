/**
 * Computes the commit orderings that monotonic atomic view implies (Bailis et al., VLDB 2013; "read committed" in
 * Biswas & Enea, OOPSLA 2019). Once a transaction has read from T2, it sees all of T2's writes. So if it later reads
 * from T1 a key that T2 also wrote, T2 must commit before T1.
 *
 * Example: T1 and T2 both write x and y. A transaction that reads y from T2 and then x from T1 gives T2 < T1.
 *
 * The algorithm is AWDIT's (Møldrup & Pavlogiannis, PLDI 2025): it scans each transaction's reads backwards, and keeps
 * the next two reads of each key. Unlike AWDIT, we require these two to have different writers, so that a repeated read
 * cannot hide a violation.
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import { forEachReader, type ReadDependencies, writesTo } from './dependencies.ts'
import type { ListObservations } from './lists.ts'

/**
 * Computes the commit orderings that monotonic atomic view implies. O(n^1.5) , and linear if all transactions are
 * short.
 * @throws LimitExceededError
 */
export const inferMonotonicAtomicViewOrder = (
  dependencies: ReadDependencies,
  lists: ListObservations | undefined,
  meter: ResourceMeter,
): OrderConstraints => {
  const edges = new MonotonicViewEdges(dependencies, lists)
  forEachReader(dependencies, meter, (_, from, end) => edges.addReaderEdges(from, end))
  return edges.implied
}

class MonotonicViewEdges {
  readonly implied = new OrderConstraints()
  /**
   * For each key: `near` is its next read after the scan position, and `next` is the first read after `near` with a
   * different writer.
   */
  private readonly near: Int32Array
  private readonly next: Int32Array
  /** For each writer: the current transaction's first read from that writer. */
  private readonly first: Int32Array
  /** The keys of the reads scanned so far. */
  private readonly keys: number[] = []
  /** The index of the current transaction's first read. */
  private from = 0

  constructor(
    private readonly dependencies: ReadDependencies,
    private readonly lists: ListObservations | undefined,
  ) {
    const { size, keys } = dependencies.transactions
    this.near = new Int32Array(keys).fill(NONE)
    this.next = new Int32Array(keys).fill(NONE)
    this.first = new Int32Array(size).fill(NONE)
  }

  addReaderEdges(from: number, end: number): void {
    const { source } = this.dependencies
    this.from = from
    for (let read = end - 1; read >= from; read--) if (source[read]! >= 0) this.first[source[read]!] = read
    this.keys.length = 0
    let missed = this.first.length
    for (let read = end - 1; read >= from; read--) {
      const seen = source[read]!
      if (seen >= 0 && this.first[seen] === read) this.addEdgesFromWriter(seen)
      this.lists?.forEachEarlierWriter(read, missed, (one) => this.addEdgesFromWriter(one))
      if (this.lists !== undefined) missed = Math.min(missed, this.lists.missed(read))
      this.recordRead(read)
    }
  }

  /**
   * Adds an edge from transaction `seen` for each later read of a key that `seen` wrote. The later reads are those
   * scanned so far, because the scan runs backwards.
   */
  private addEdgesFromWriter(seen: number): void {
    const { transactions, firstWrite, write } = this.dependencies
    const [low, high] = [firstWrite[seen]!, firstWrite[seen + 1]!]
    if (high - low <= this.keys.length) {
      for (let at = low; at < high; at++) this.addEdge(seen, transactions.key[write[at]!]!)
      return
    }
    for (const key of this.keys) if (writesTo(this.dependencies, seen, key)) this.addEdge(seen, key)
  }

  private addEdge(seen: number, key: number): void {
    const { source } = this.dependencies
    let read = this.unlessStale(this.near[key]!)
    if (read !== NONE && source[read] === seen) read = this.unlessStale(this.next[key]!)
    if (read !== NONE) this.implied.add(seen, source[read]!, read)
  }

  private recordRead(read: number): void {
    const { transactions, source } = this.dependencies
    const key = transactions.key[this.dependencies.read[read]!]!
    const near = this.unlessStale(this.near[key]!)
    if (near === NONE) this.keys.push(key)
    else if (source[near] !== source[read]) this.next[key] = near
    this.near[key] = read
  }

  /** Returns `read`, or NONE if it is a leftover entry from an earlier transaction. This saves clearing the arrays. */
  private unlessStale(read: number): number {
    return read >= this.from ? read : NONE
  }
}
