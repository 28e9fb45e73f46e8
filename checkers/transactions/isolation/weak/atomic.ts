/**
 * Read atomic (Bailis et al., SIGMOD 2014; Cerone, Bernardi & Gotsman, CONCUR 2015): a transaction sees all of
 * another one or nothing. If it reads a key from t1, every t2 that wrote the key and that it read from, or that
 * precedes it in its session, came before t1. The algorithm is AWDIT's (Møldrup & Pavlogiannis, PLDI 2025).
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { Meter } from '../../../shared/limits.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import { Implied } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import { type Dependencies, eachReader, writesTo } from './dependencies.ts'
import type { Lists } from './lists.ts'

/** Of so many keys of sessions the last writes are kept at once, so that they are near. */
const ROOM = 1 << 20

/**
 * O(n^1.5), and linear where no transaction is long.
 * @param sessions whether a transaction has seen those before it in its session
 * @throws OutOfLimits
 */
export const atomicOrder = (
  dependencies: Dependencies,
  lists: Lists | undefined,
  sessions: boolean,
  meter: Meter,
): Implied => {
  const view = new View(dependencies, lists)
  if (sessions) view.ownSessions(meter)
  eachReader(dependencies, meter, (one, from, end) => view.reader(one, from, end))
  return view.implied
}

class View {
  readonly implied = new Implied()
  /** The last read of each key that was met. */
  private readonly readOf: Int32Array
  /** The last reader that was looked at beside each transaction. */
  private readonly readBy: Int32Array

  constructor(
    private readonly dependencies: Dependencies,
    private readonly lists: Lists | undefined,
  ) {
    const { size, keys } = dependencies.transactions
    this.readOf = new Int32Array(keys).fill(NONE)
    this.readBy = new Int32Array(size).fill(NONE)
  }

  /** What one transaction read from others: everything, or a later version. */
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

  /** Two versions of one key were read: each came before the other one. */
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

  /** What the transactions of each session wrote before: read again, or a later version. */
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
        // What is left of a band before this one is another session's.
        if (seen === NONE || session[seen] !== session[one]) continue
        const to = source[at]!
        // Behind it in the same session: that is known anyway.
        const known = to >= 0 && session[to] === session[seen] && place[to]! >= place[seen]!
        if (!known) this.implied.add(seen, to, at)
      }
      for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++)
        last[row + transactions.key[write[at]!]!] = one
    }
  }
}

/** The transactions that happened, so many sessions after so many, each band in the order of its invocations. */
const inBands = ({ happened, sessions, session }: Dependencies, band: number): Int32Array =>
  bucketSort(
    session.map((own, one) => (happened[one] === 1 ? Math.floor(own / band) : NONE)),
    Math.ceil(sessions / band),
  ).items
