/**
 * Jepsen's `dirty-reads` test of Galera: a write sets all rows to one unique value, and a read returns all rows.
 * O(micro-operations).
 * - `dirty-read`: a read returned a value from a failed transaction. Read committed forbids this.
 * - `inconsistent-read`: rows that are written together were read with different values. Read atomic forbids this.
 */

import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { FAIL, type History } from '../core/history/history.ts'
import { NONE } from '../core/history/typed-arrays.ts'
import { withRules } from '../core/rule.ts'
import { pickIsolationRules } from '../rules/transactions.ts'
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts'
import { listReadWriteSets, type ReadWriteSets, vacuousReason } from './isolation/accesses.ts'
import { buildTransactionColumns, NULL_CODE, type TransactionColumns } from './isolation/columns.ts'
import { describeDuplicateWrites, formatKey, formatRead, operation, toInvocationIndexes } from './isolation/describe.ts'
import { asTransactions, hasOnlyPlainOperations, parseReadRows, unexpectedPlainOperation } from './isolation/plain.ts'
import { WriterIndex } from './isolation/writers.ts'

const MAX_REPORTED = 10

/** A read of one row, and the transaction that wrote the value (NONE if unknown). */
interface RowRead {
  readonly at: number
  readonly writer: number
}

/** Converts plain operations to transactions: a write sets every row, and a read returns the value of every row. */
const convertToRowTransactions = (history: History): History => {
  let rows = 1
  for (const operation of history.operations())
    if (operation.invoke.f === 'read') rows = Math.max(rows, parseReadRows(operation)?.length ?? 0)
  const all = Array.from({ length: rows }, (_, row) => row)
  return asTransactions(history, (operation) => {
    const { f, value } = operation.invoke
    if (f === 'write') return all.map((row) => ['w', row, value])
    if (f !== 'read') throw unexpectedPlainOperation(operation, '"read" or "write"')
    return (parseReadRows(operation) ?? []).map((found, row) => ['r', row, found])
  })
}

/** Maps a read to the transaction that wrote its value, or to NONE if there is no unique writer. */
const makeWriterLookup = (
  { key, value, owner }: TransactionColumns,
  writers: WriterIndex,
): ((at: number) => number) => {
  const ambiguous = writers.ambiguous()
  return (at) => {
    const write = writers.of(key[at]!, value[at]!)
    return write === NONE || ambiguous[write] === 1 ? NONE : owner[write]!
  }
}

/**
 * Finds two rows whose values came from different writers, although both writers wrote both rows. The initial state
 * counts as a writer of every row.
 */
const findInconsistentPair = (
  { key, value }: TransactionColumns,
  wrote: readonly ReadWriteSets['writes'][],
  seen: readonly RowRead[],
): readonly [RowRead, RowRead] | undefined => {
  const setsBoth = (one: RowRead, other: RowRead): boolean =>
    one.writer === NONE ? value[one.at] === NULL_CODE : wrote[one.writer]!.has(key[other.at]!)
  for (const [index, one] of seen.entries()) {
    const other = seen
      .slice(index + 1)
      .find((next) => next.writer !== one.writer && setsBoth(one, next) && setsBoth(next, one))
    if (other !== undefined) return [one, other]
  }
  return undefined
}

const formatRow = (transactions: TransactionColumns, at: number): string =>
  `${formatKey(transactions, transactions.key[at]!)} = ${formatRead(transactions, at)}`

const describeDirtyRead = (transactions: TransactionColumns, reader: number, { at, writer }: RowRead): Anomaly => ({
  type: 'dirty-read',
  summary:
    `${operation(transactions, reader)} read ${formatRow(transactions, at)}, ` +
    `which ${operation(transactions, writer)} wrote, and that failed`,
  ops: toInvocationIndexes(transactions, [reader, writer]),
})

const describeInconsistentRead = (
  transactions: TransactionColumns,
  reader: number,
  [first, other]: readonly [RowRead, RowRead],
): Anomaly => {
  const setters = [first.writer, other.writer].filter((writer) => writer !== NONE)
  const names = setters.map((writer) => operation(transactions, writer)).join(' and ')
  return {
    type: 'inconsistent-read',
    summary:
      `${operation(transactions, reader)} read ${formatRow(transactions, first.at)} and ${formatRow(transactions, other.at)}: ` +
      `${names} set both rows${setters.length === 1 ? '' : ', each'}`,
    ops: toInvocationIndexes(transactions, [reader, ...setters]),
  }
}

export const dirtyReadChecker = withRules(
  pickIsolationRules('read-skew', 'aborted-read'),
  definePerKeyChecker('dirty-read', (history, meter) => {
    const converted = hasOnlyPlainOperations(history) ? convertToRowTransactions(history) : history
    const transactions = buildTransactionColumns(converted, 'rw-register')
    const writers = new WriterIndex(transactions)
    const writer = makeWriterLookup(transactions, writers)
    const dirty: (() => Anomaly)[] = []
    const mixed: (() => Anomaly)[] = []
    const wrote = [...listReadWriteSets(transactions)].map(({ writes }) => writes)
    for (const access of listReadWriteSets(transactions)) {
      meter.step()
      const seen = [...access.reads.values()].map((at): RowRead => ({ at, writer: writer(at) }))
      const aborted = seen.find((one) => one.writer !== NONE && transactions.outcome[one.writer] === FAIL)
      if (aborted !== undefined) dirty.push(() => describeDirtyRead(transactions, access.one, aborted))
      const pair = findInconsistentPair(transactions, wrote, seen)
      if (pair !== undefined) mixed.push(() => describeInconsistentRead(transactions, access.one, pair))
    }
    const stats = {
      transactions: transactions.size,
      'dirty-read': dirty.length,
      'inconsistent-read': mixed.length,
    }
    const shown = [...dirty.slice(0, MAX_REPORTED), ...mixed.slice(0, MAX_REPORTED)].map((one) => one())
    const unknownReason = describeDuplicateWrites(transactions, writers, 'write')
    return makeVerdict(shown, [unknownReason], stats, vacuousReason(transactions))
  }),
)

export default {
  summary: 'no read shows an aborted transaction, or half a transaction',
  check: dirtyReadChecker,
} satisfies CheckerPlugin
