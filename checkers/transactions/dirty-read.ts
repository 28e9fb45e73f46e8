/**
 * Jepsen's `dirty-reads` test of Galera: a write sets all rows to one unique value, and a read returns all rows.
 * O(micro-operations).
 * - `dirty-read`: a read returned a value from a failed transaction. Read committed forbids this.
 * - `inconsistent-read`: rows that are written together were read with different values. Read atomic forbids this.
 */
import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { FAIL, type History } from '../core/history/history.ts'
import { NONE } from '../core/history/typed-arrays.ts'
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts'
import { type Accesses, accesses, vacuousReason } from './isolation/accesses.ts'
import { NULL_CODE, type Transactions, transactionsOf } from './isolation/columns.ts'
import {
  describeDuplicateWrites,
  formatKey,
  formatRead,
  indexesOf,
  operation,
} from './isolation/describe.ts'
import { asTransactions, isPlain, rowsOf, unexpectedPlainOperation } from './isolation/plain.ts'
import { Writers } from './isolation/writers.ts'

const most = 10

/** A read of one row, and the transaction that wrote the value (NONE if unknown). */
interface Seen {
  readonly at: number
  readonly writer: number
}

/** Converts plain operations to transactions: a write sets every row, and a read returns the value of every row. */
const withRows = (history: History): History => {
  let rows = 1
  for (const operation of history.operations())
    if (operation.invoke.f === 'read') rows = Math.max(rows, rowsOf(operation)?.length ?? 0)
  const all = Array.from({ length: rows }, (_, row) => row)
  return asTransactions(history, (operation) => {
    const { f, value } = operation.invoke
    if (f === 'write') return all.map((row) => ['w', row, value])
    if (f !== 'read') throw unexpectedPlainOperation(operation, '"read" or "write"')
    return (rowsOf(operation) ?? []).map((found, row) => ['r', row, found])
  })
}

/** Maps a read to the transaction that wrote its value, or to NONE if there is no unique writer. */
const writerOf = (
  { key, value, owner }: Transactions,
  writers: Writers,
): ((at: number) => number) => {
  const ambiguous = writers.ambiguous()
  return (at) => {
    const write = writers.of(key[at]!, value[at]!)
    return write === NONE || ambiguous[write] === 1 ? NONE : owner[write]!
  }
}

/** The first two rows that came from different writers although each writer set both rows. The initial state sets every row. */
const differing = (
  { key, value }: Transactions,
  wrote: readonly Accesses['writes'][],
  seen: readonly Seen[],
): readonly [Seen, Seen] | undefined => {
  const setsBoth = (one: Seen, other: Seen): boolean =>
    one.writer === NONE ? value[one.at] === NULL_CODE : wrote[one.writer]!.has(key[other.at]!)
  for (const [place, one] of seen.entries()) {
    const other = seen
      .slice(place + 1)
      .find((next) => next.writer !== one.writer && setsBoth(one, next) && setsBoth(next, one))
    if (other !== undefined) return [one, other]
  }
  return undefined
}

const row = (transactions: Transactions, at: number): string =>
  `${formatKey(transactions, transactions.key[at]!)} = ${formatRead(transactions, at)}`

const dirtyRead = (transactions: Transactions, one: number, { at, writer }: Seen): Anomaly => ({
  type: 'dirty-read',
  summary: `${operation(transactions, one)} read ${row(transactions, at)}, which ${operation(transactions, writer)} wrote, and that failed`,
  ops: indexesOf(transactions, [one, writer]),
})

const mixedRead = (
  transactions: Transactions,
  one: number,
  [first, other]: readonly [Seen, Seen],
): Anomaly => {
  const setters = [first.writer, other.writer].filter((writer) => writer !== NONE)
  const names = setters.map((writer) => operation(transactions, writer)).join(' and ')
  return {
    type: 'inconsistent-read',
    summary:
      `${operation(transactions, one)} read ${row(transactions, first.at)} and ${row(transactions, other.at)}: ` +
      `${names} set both rows${setters.length === 1 ? '' : ', each'}`,
    ops: indexesOf(transactions, [one, ...setters]),
  }
}

export const dirtyReads = definePerKeyChecker('dirty-read', (history, meter) => {
  const told = isPlain(history) ? withRows(history) : history
  const transactions = transactionsOf(told, 'rw-register')
  const writers = new Writers(transactions)
  const writer = writerOf(transactions, writers)
  const dirty: (() => Anomaly)[] = []
  const mixed: (() => Anomaly)[] = []
  const wrote = [...accesses(transactions)].map(({ writes }) => writes)
  for (const access of accesses(transactions)) {
    meter.step()
    const seen = [...access.reads.values()].map((at): Seen => ({ at, writer: writer(at) }))
    const aborted = seen.find(
      (one) => one.writer !== NONE && transactions.outcome[one.writer] === FAIL,
    )
    if (aborted !== undefined) dirty.push(() => dirtyRead(transactions, access.one, aborted))
    const pair = differing(transactions, wrote, seen)
    if (pair !== undefined) mixed.push(() => mixedRead(transactions, access.one, pair))
  }
  const stats = {
    transactions: transactions.size,
    'dirty-read': dirty.length,
    'inconsistent-read': mixed.length,
  }
  const shown = [...dirty.slice(0, most), ...mixed.slice(0, most)].map((one) => one())
  const doubt = describeDuplicateWrites(transactions, writers, 'write')
  return makeVerdict(shown, [doubt], stats, vacuousReason(transactions))
})

export default {
  summary: 'no read shows an aborted transaction, or half a transaction',
  check: dirtyReads,
} satisfies CheckerPlugin
