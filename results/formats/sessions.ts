/**
 * Histories without real time: they tell what each session did and in which order, and nothing about the order of
 * different sessions. A history is one list all the same, so the sessions are interleaved in proportion to their lengths.
 * Sessions usually ran side by side, so this is close to the true order, and a good first guess for a search.
 */
import type { Key } from '../../checkers/core/history/history.ts'
import type { Sink } from './format.ts'

/** A read or a write. Null is the initial state. */
export type Access = readonly [kind: 'r' | 'w', key: Key, value: number | string | null]

export interface Transaction {
  readonly accesses: readonly Access[]
  /** Only the last transaction of a session can have the outcome `info`. */
  readonly outcome: 'ok' | 'fail' | 'info'
}

/** The transactions of each process. */
export type Sessions = ReadonlyMap<number, readonly Transaction[]>

/** Merges lists so that all advance at the same relative speed. Each keeps its order. */
export const interleave = <T>(lists: readonly (readonly T[])[]): T[] =>
  lists
    .flatMap((list) => list.map((item, nth) => ({ item, share: (nth + 0.5) / list.length })))
    .sort((a, b) => a.share - b.share)
    .map(({ item }) => item)

export const addSessions = (sessions: Sessions, sink: Sink): void => {
  sink.forgetRealTime()
  const lists = [...sessions].map(([process, all]) => all.map((one) => ({ process, ...one })))
  for (const { process, accesses, outcome } of interleave(lists)) {
    const asked = accesses.map((access) => (access[0] === 'r' ? ['r', access[1], null] : access))
    sink.add({ type: 'invoke', process, f: 'txn', value: asked }, NO_LINE)
    sink.add(
      { type: outcome, process, f: 'txn', value: outcome === 'ok' ? accesses : asked },
      NO_LINE,
    )
  }
}

/** These events are well-formed, so no error names their line. */
const NO_LINE = 0

/** dbcop and PolySI begin every key with 0, and schism with null. */
export const zeroAsNull = (value: number | string): number | string | null =>
  value === 0 ? null : value
