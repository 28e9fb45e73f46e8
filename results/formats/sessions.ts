/**
 * Histories without real time record the order within each session, but no order between sessions. A history is still a
 * single list, so the sessions are interleaved in proportion to their lengths. Sessions usually ran concurrently, so
 * this is close to the true order and a good first guess for a search.
 */
import type { Key } from '../../checkers/core/history/history.ts'
import type { EventSink } from './format.ts'

/** A read or a write in a transaction. A read of null saw the initial state. */
export type RegisterAccess = readonly [kind: 'r' | 'w', key: Key, value: number | string | null]

export interface Transaction {
  readonly accesses: readonly RegisterAccess[]
  /** Only the last transaction of a session can have the outcome `info`. */
  readonly outcome: 'ok' | 'fail' | 'info'
}

/** The transactions of each process. */
export type Sessions = ReadonlyMap<number, readonly Transaction[]>

/**
 * Merges lists so that all advance at the same relative speed, by sorting the items by their relative position in their
 * list. For example, [a, b, c, d] and [X, Y] give a, X, b, c, Y, d. O(n log n) for n items.
 */
export const interleave = <T>(lists: readonly (readonly T[])[]): T[] =>
  lists
    .flatMap((list) => list.map((item, nth) => ({ item, share: (nth + 0.5) / list.length })))
    .sort((a, b) => a.share - b.share)
    .map(({ item }) => item)

export const addSessions = (sessions: Sessions, sink: EventSink): void => {
  sink.forgetRealTime()
  const lists = [...sessions].map(([process, all]) => all.map((one) => ({ process, ...one })))
  for (const { process, accesses, outcome } of interleave(lists)) {
    const asked = accesses.map((access) => (access[0] === 'r' ? ['r', access[1], null] : access))
    sink.add({ type: 'invoke', process, f: 'txn', value: asked }, NO_LINE)
    sink.add({ type: outcome, process, f: 'txn', value: outcome === 'ok' ? accesses : asked }, NO_LINE)
  }
}

/** A placeholder line number. The generated events are well-formed, so it never appears in an error. */
const NO_LINE = 0

/** Converts the initial value of dbcop and PolySI (0) to schism's initial value (null). */
export const zeroAsNull = (value: number | string): number | string | null => (value === 0 ? null : value)
