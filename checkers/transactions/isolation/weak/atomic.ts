/**
 * Computes the commit orderings that read atomic implies (Bailis et al., SIGMOD 2014; Cerone, Bernardi & Gotsman,
 * CONCUR 2015): a transaction sees all of another transaction's writes or none.
 *
 * Suppose that T reads x from T1, and T2 also writes x. If T reads any key from T2, or follows T2 in its session, then
 * T2 must commit before T1. A cycle of such edges is a violation.
 *
 * Example: T1 and T2 both write x and y, and T reads x from T1 and y from T2. This gives T2 < T1 and T1 < T2.
 *
 * The algorithm is AWDIT's (Møldrup & Pavlogiannis, PLDI 2025). For each writer that T read from, it scans the smaller
 * of the writer's writes and T's reads, which gives O(n^1.5).
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import { forEachReader, type ReadDependencies, writesTo } from './dependencies.ts'
import type { ListObservations } from './lists.ts'

/**
 * The maximum size of the table that holds the last writer for each session and key. Sessions are processed in batches
 * of this size, so that the table stays in the CPU cache.
 */
const MAX_TABLE_ENTRIES = 1 << 20

/**
 * Computes the commit orderings that read atomic implies. O(n^1.5) , and linear if all transactions are short.
 * @param sessions whether a transaction sees the earlier transactions of its session
 * @throws LimitExceededError
 */
export const inferReadAtomicOrder = (
  dependencies: ReadDependencies,
  lists: ListObservations | undefined,
  sessions: boolean,
  meter: ResourceMeter,
): OrderConstraints => {
  const edges = new ReadAtomicEdges(dependencies, lists)
  if (sessions) edges.addSessionEdges(meter)
  forEachReader(dependencies, meter, (one, from, end) => edges.addReaderEdges(one, from, end))
  return edges.implied
}

class ReadAtomicEdges {
  readonly implied = new OrderConstraints()
  /** For each key: the most recently visited read of it. */
  private readonly readOf: Int32Array
  /** For each writer: the last reader that added edges from it. This avoids processing one pair twice. */
  private readonly readBy: Int32Array

  constructor(
    private readonly dependencies: ReadDependencies,
    private readonly lists: ListObservations | undefined,
  ) {
    const { size, keys } = dependencies.transactions
    this.readOf = new Int32Array(keys).fill(NONE)
    this.readBy = new Int32Array(size).fill(NONE)
  }

  /**
   * Adds the edges for one reading transaction. If it saw any write of T, then for every key that T wrote it must read
   * T's version or a later one.
   */
  addReaderEdges(one: number, from: number, end: number): void {
    const { transactions, read, source } = this.dependencies
    for (let at = from; at < end; at++) {
      const key = transactions.key[read[at]!]!
      const before = this.readOf[key]!
      if (before >= from && source[before] !== source[at]) this.orderBothWays(before, at)
      this.readOf[key] = at
    }
    const see = (seen: number): void => {
      if (this.readBy[seen] === one) return
      this.readBy[seen] = one
      this.addEdgesFromWriter(seen, from, end)
    }
    for (let at = from; at < end; at++) if (source[at] !== INITIAL) see(source[at]!)
    if (this.lists === undefined) return
    let missed = this.lists.missed(from)
    for (let at = from + 1; at < end; at++) missed = Math.min(missed, this.lists.missed(at))
    for (let at = from; at < end; at++) this.lists.forEachEarlierWriter(at, missed, see)
  }

  /**
   * Handles two reads of one key that saw different versions in one transaction. Each writer must precede the other,
   * which is a cycle.
   */
  private orderBothWays(one: number, other: number): void {
    const { source } = this.dependencies
    if (source[one] !== INITIAL) this.addEdge(source[one]!, other)
    if (source[other] !== INITIAL) this.addEdge(source[other]!, one)
  }

  private addEdgesFromWriter(seen: number, from: number, end: number): void {
    const { transactions, firstWrite, write, read } = this.dependencies
    const low = firstWrite[seen]!
    const high = firstWrite[seen + 1]!
    if (high - low <= end - from) {
      for (let at = low; at < high; at++) {
        const other = this.readOf[transactions.key[write[at]!]!]!
        if (other >= from && other < end) this.addEdge(seen, other)
      }
      return
    }
    for (let at = from; at < end; at++)
      if (writesTo(this.dependencies, seen, transactions.key[read[at]!]!)) this.addEdge(seen, at)
  }

  private addEdge(seen: number, read: number): void {
    const to = this.dependencies.source[read]!
    if (this.lists !== undefined && seen < this.lists.missed(read)) return
    if (to !== seen) this.implied.add(seen, to, read)
  }

  /**
   * Adds the edges for read-your-writes: a read must return its session's last write of the key, or a later version.
   */
  addSessionEdges(meter: ResourceMeter): void {
    const { transactions, sessions, session, sessionIndex, firstRead, read, source, firstWrite, write } =
      this.dependencies
    const { keys } = transactions
    const batchSize = Math.max(1, Math.min(sessions, Math.floor(MAX_TABLE_ENTRIES / keys)))
    const last = new Int32Array(batchSize * keys).fill(NONE)
    for (const one of sortIntoBatches(this.dependencies, batchSize)) {
      meter.step()
      const row = (session[one]! % batchSize) * keys
      for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++) {
        const seen = last[row + transactions.key[read[at]!]!]!
        // An entry left over from an earlier batch belongs to another session.
        if (seen === NONE || session[seen] !== session[one]) continue
        const to = source[at]!
        // Skip the edge if session order already implies it.
        const known = to >= 0 && session[to] === session[seen] && sessionIndex[to]! >= sessionIndex[seen]!
        if (!known) this.implied.add(seen, to, at)
      }
      for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++) last[row + transactions.key[write[at]!]!] = one
    }
  }
}

/** Sorts the committed transactions into batches of `batchSize` sessions. Each batch is in invocation order. */
const sortIntoBatches = ({ happened, sessions, session }: ReadDependencies, batchSize: number): Int32Array =>
  bucketSort(
    session.map((own, one) => (happened[one] === 1 ? Math.floor(own / batchSize) : NONE)),
    Math.ceil(sessions / batchSize),
  ).items
