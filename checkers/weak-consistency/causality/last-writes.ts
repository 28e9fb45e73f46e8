/**
 * Tracks each session's last write to each key, and links each write to the previous one. The entries of a key are
 * adjacent in memory, because every read of the key scans all of them.
 */
import { NONE } from '../../core/history/typed-arrays.ts'
import { bucketSort } from '../../shared/sorting.ts'
import type { SessionHistory } from './session-history.ts'

export class LastWrites {
  /**
   * The table has one slot for each pair of a key and a session that writes it. A key's slots are the range
   * [start[key], start[key + 1]).
   */
  readonly start: Int32Array
  /** The session of each slot. */
  readonly session: Int32Array
  /** For each slot: the latest write recorded so far, as an index into `history.write`, or NONE. */
  readonly last: Int32Array
  /**
   * For each slot: the index within its session of the transaction that made the latest write. Cached because most
   * reads need only this.
   */
  readonly lastSessionIndex: Int32Array
  /** For each write: the same session's previous write to the same key, or NONE. */
  readonly older: Int32Array
  private readonly slot: Int32Array

  /** O(writes + keys + sessions) */
  constructor(private readonly history: SessionHistory) {
    const { transactions, sessions, session, write } = history
    const { keys, key, owner } = transactions
    const sessionOf = write.map((at) => session[owner[at]!]!)
    const bySession = bucketSort(sessionOf, sessions).items
    const { offset, items } = bucketSort(
      bySession.map((one) => key[write[one]!]!),
      keys,
    )
    this.start = new Int32Array(keys + 1)
    this.slot = new Int32Array(write.length)
    this.older = new Int32Array(write.length).fill(NONE)
    const slots = new Int32Array(write.length)
    let used = 0
    for (let one = 0; one < keys; one++) {
      for (let at = offset[one]!; at < offset[one + 1]!; at++) {
        const next = bySession[items[at]!]!
        const before = at === offset[one] ? NONE : bySession[items[at - 1]!]!
        if (before !== NONE && sessionOf[before] === sessionOf[next]) this.older[next] = before
        else slots[used++] = sessionOf[next]!
        this.slot[next] = used - 1
      }
      this.start[one + 1] = used
    }
    this.session = slots.slice(0, used)
    this.last = new Int32Array(used).fill(NONE)
    this.lastSessionIndex = new Int32Array(used).fill(NONE)
  }

  get bytes(): number {
    return this.older.length * 8 + this.start.length * 4 + this.session.length * 12
  }

  /** The transaction that made a write. */
  of(write: number): number {
    const { transactions, write: at } = this.history
    return transactions.owner[at[write]!]!
  }

  /** Forgets all recorded writes, so that the table can be reused. */
  clear(): void {
    this.last.fill(NONE)
    this.lastSessionIndex.fill(NONE)
  }

  /** Records a transaction's writes. Must be called in session order. O(writes) */
  add(one: number): void {
    const { sessionIndex, firstWrite } = this.history
    for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++) {
      this.last[this.slot[at]!] = at
      this.lastSessionIndex[this.slot[at]!] = sessionIndex[one]!
    }
  }
}
