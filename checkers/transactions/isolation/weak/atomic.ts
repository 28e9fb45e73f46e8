/**
 * Computes the commit orderings that read atomic implies (Bailis et al., SIGMOD 2014; Cerone, Bernardi & Gotsman, CONCUR
 * 2015): a transaction sees all of another transaction's writes or none.
 *
 * Suppose that T reads x from T1, and T2 also writes x. If T reads any key from T2, or follows T2 in its session, then T2
 * must commit before T1. A cycle of such edges is a violation.
 *
 * Example: T1 and T2 both write x and y, and T reads x from T1 and y from T2. This gives T2 < T1 and T1 < T2.
 *
 * The algorithm is AWDIT's (Møldrup & Pavlogiannis, PLDI 2025). For each writer that T read from, it scans the smaller of
 * the writer's writes and T's reads, which gives O(n^1.5).
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { Meter } from '../../../shared/limits.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import { type Dependencies, eachReader, writesTo } from './dependencies.ts'
import type { Lists } from './lists.ts'

/** The target size of the table of last writers by (session, key). Sessions are processed in batches that fit, for locality. */
const ROOM = 1 << 20

/**
 * O(n^1.5), and linear if all transactions are short.
 * @param sessions whether a transaction sees the earlier transactions of its session
 * @throws OutOfLimits
 */
export const atomicOrder = (
  dependencies: Dependencies,
  lists: Lists | undefined,
  sessions: boolean,
  meter: Meter,
): OrderConstraints => {
  const view = new View(dependencies, lists)
  if (sessions) view.ownSessions(meter)
  eachReader(dependencies, meter, (one, from, end) => view.reader(one, from, end))
  return view.implied
}

class View {
  readonly implied = new OrderConstraints()
  /** By key: the most recently visited read. */
  private readonly readOf: Int32Array
  /** By writer: the last reader for which it was processed. */
  private readonly readBy: Int32Array

  constructor(
    private readonly dependencies: Dependencies,
    private readonly lists: Lists | undefined,
  ) {
    const { size, keys } = dependencies.transactions
    this.readOf = new Int32Array(keys).fill(NONE)
    this.readBy = new Int32Array(size).fill(NONE)
  }

  /** Adds the edges for one reader: for each writer that it saw, it must read that writer's versions or later ones. */
  reader(one: number, from: number, end: number): void {
    const { transactions, read, source } = this.dependencies
    for (let at = from; at < end; at++) {
      const key = transactions.key[read[at]!]!
      const before = this.readOf[key]!
      if (before >= from && source[before] !== source[at]) this.contradict(before, at)
      this.readOf[key] = at
    }
    const see = (seen: number): void => {
      if (this.readBy[seen] === one) return
      this.readBy[seen] = one
      this.follow(seen, from, end)
    }
    for (let at = from; at < end; at++) if (source[at] !== INITIAL) see(source[at]!)
    if (this.lists === undefined) return
    let missed = this.lists.missed(from)
    for (let at = from + 1; at < end; at++) missed = Math.min(missed, this.lists.missed(at))
    for (let at = from; at < end; at++) this.lists.eachInFront(at, missed, see)
  }

  /** The reader saw two versions of one key, so each writer must precede the other. */
  private contradict(one: number, other: number): void {
    const { source } = this.dependencies
    if (source[one] !== INITIAL) this.order(source[one]!, other)
    if (source[other] !== INITIAL) this.order(source[other]!, one)
  }

  private follow(seen: number, from: number, end: number): void {
    const { transactions, firstWrite, write, read } = this.dependencies
    const low = firstWrite[seen]!
    const high = firstWrite[seen + 1]!
    if (high - low <= end - from) {
      for (let at = low; at < high; at++) {
        const other = this.readOf[transactions.key[write[at]!]!]!
        if (other >= from && other < end) this.order(seen, other)
      }
      return
    }
    for (let at = from; at < end; at++)
      if (writesTo(this.dependencies, seen, transactions.key[read[at]!]!)) this.order(seen, at)
  }

  private order(seen: number, read: number): void {
    const to = this.dependencies.source[read]!
    if (this.lists !== undefined && seen < this.lists.missed(read)) return
    if (to !== seen) this.implied.add(seen, to, read)
  }

  /** Adds the edges for read-your-writes: a read must return its session's last write of the key, or a later version. */
  ownSessions(meter: Meter): void {
    const { transactions, sessions, session, place, firstRead, read, source, firstWrite, write } =
      this.dependencies
    const { keys } = transactions
    const band = Math.max(1, Math.min(sessions, Math.floor(ROOM / keys)))
    const last = new Int32Array(band * keys).fill(NONE)
    for (const one of inBands(this.dependencies, band)) {
      meter.step()
      const row = (session[one]! % band) * keys
      for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++) {
        const seen = last[row + transactions.key[read[at]!]!]!
        // // An entry left over from an earlier batch belongs to another session.
        if (seen === NONE || session[seen] !== session[one]) continue
        const to = source[at]!
        // // Skip the edge if session order already implies it.
        const known = to >= 0 && session[to] === session[seen] && place[to]! >= place[seen]!
        if (!known) this.implied.add(seen, to, at)
      }
      for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++)
        last[row + transactions.key[write[at]!]!] = one
    }
  }
}

/** The committed transactions, grouped into batches of `band` sessions. Each batch is in invocation order. */
const inBands = ({ happened, sessions, session }: Dependencies, band: number): Int32Array =>
  bucketSort(
    session.map((own, one) => (happened[one] === 1 ? Math.floor(own / band) : NONE)),
    Math.ceil(sessions / band),
  ).items
