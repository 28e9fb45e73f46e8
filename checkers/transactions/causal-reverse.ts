/**
 * Finds causal reverse (Jepsen's `causal-reverse`, found in CockroachDB): a transaction sees a write but misses one
 * that was acknowledged before that write was invoked. Strict serializability forbids this; serializability allows it.
 *
 * Example: w(x, 1) completes, then w(y, 1) is invoked, and a reader gets x = nil, y = 1.
 *
 * Every key must start as nil, be written at most once and never be deleted. O(micro-operations · log).
 */

import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { type History, OK } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { pickIsolationRules } from '../rules/transactions.ts'
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts'
import type { ResourceMeter } from '../shared/limits.ts'
import { findSingleWriters, listReadWriteSets, type ReadWriteSets, vacuousReason } from './isolation/accesses.ts'
import { buildTransactionColumns, NULL_CODE, type TransactionColumns } from './isolation/columns.ts'
import { formatKey, operation, toInvocationIndexes } from './isolation/describe.ts'
import { precedesInRealTime } from './isolation/orders.ts'
import {
  asTransactions,
  hasOnlyPlainOperations,
  parseReadRows,
  toRowKey,
  unexpectedPlainOperation,
} from './isolation/plain.ts'

const MAX_REPORTED = 10

interface CausalReverse {
  readonly reader: number
  /**
   * Two keys: the reader saw the write of key `seen`, but not the write of key `missed`, which had completed earlier.
   */
  readonly seen: number
  readonly missed: number
}

/**
 * Converts plain reads and writes to transactions. A plain read lists only the rows that it saw, so this adds a read of
 * nil for one missing row: the row whose write was acknowledged first. One row is enough to prove a causal reverse.
 */
const convertWithMissedRows = (history: History, meter: ResourceMeter): History => {
  const written = [...history.operations()]
    .filter(({ invoke, outcome }) => invoke.f === 'write' && outcome === 'ok')
    .toSorted((a, b) => a.completion!.index - b.completion!.index)
    .map(({ invoke }) => toRowKey(invoke.value))
  return asTransactions(history, (operation) => {
    const { f, value } = operation.invoke
    if (f === 'write') return [['w', toRowKey(value), true]]
    if (f !== 'read') throw unexpectedPlainOperation(operation, '"read" or "write"')
    const rows = parseReadRows(operation)
    if (rows === undefined) return []
    const seen = new Set(rows.map(toRowKey))
    meter.step()
    const missed = written.find((row) => !seen.has(row))
    const all = [...seen].map((row) => ['r', row, true] as const)
    return missed === undefined ? all : [...all, ['r', missed, null]]
  })
}

/**
 * Finds a causal reverse in the reads of one transaction. It is enough to compare two writes: the newest write that the
 * reader saw (by invocation) and the oldest write that it missed (by completion).
 */
const findCausalReverse = (
  transactions: TransactionColumns,
  writer: ReadonlyMap<number, number>,
  { one, reads }: ReadWriteSets,
): CausalReverse | undefined => {
  const { value, outcome, completed } = transactions
  let seen: number | undefined
  let missed: number | undefined
  for (const [key, at] of reads) {
    const writtenBy = writer.get(key)
    if (writtenBy === undefined || writtenBy === one) continue
    if (value[at] !== NULL_CODE) {
      if (seen === undefined || writtenBy > writer.get(seen)!) seen = key
    } else if (outcome[writtenBy] === OK)
      if (missed === undefined || completed[writtenBy]! < completed[writer.get(missed)!]!) missed = key
  }
  if (seen === undefined || missed === undefined) return undefined
  return precedesInRealTime(transactions, writer.get(missed)!, writer.get(seen)!)
    ? { reader: one, seen, missed }
    : undefined
}

const describeReverse = (
  transactions: TransactionColumns,
  writer: ReadonlyMap<number, number>,
  { reader, seen, missed }: CausalReverse,
): Anomaly => {
  const { history, completed, invoked } = transactions
  const [late, early] = [writer.get(seen)!, writer.get(missed)!]
  return {
    type: 'causal-reverse',
    summary:
      `${operation(transactions, reader)} saw ${formatKey(transactions, seen)}, which ${operation(transactions, late)} ` +
      `began to write at ${history.moment(invoked[late]!)}, and not ${formatKey(transactions, missed)}, which ` +
      `${operation(transactions, early)} had written by ${history.moment(completed[early]!)}`,
    ops: toInvocationIndexes(transactions, [reader, late, early]),
  }
}

export const causalReverseChecker = withRules(
  pickIsolationRules('real-time'),
  definePerKeyChecker('causal-reverse', (history, meter) => {
    const converted = hasOnlyPlainOperations(history) ? convertWithMissedRows(history, meter) : history
    const transactions = buildTransactionColumns(converted, 'rw-register')
    const { writer, unknownReason } = findSingleWriters(transactions)
    const found: CausalReverse[] = []
    for (const access of listReadWriteSets(transactions)) {
      meter.step()
      const reverse = unknownReason === undefined ? findCausalReverse(transactions, writer, access) : undefined
      if (reverse !== undefined) found.push(reverse)
    }
    const stats = { transactions: transactions.size, 'causal-reverse': found.length }
    const shown = found.slice(0, MAX_REPORTED).map((reverse) => describeReverse(transactions, writer, reverse))
    return makeVerdict(shown, [unknownReason], stats, vacuousReason(transactions))
  }),
)

export default {
  summary: 'a client that sees a write also sees all writes acknowledged before it began',
  check: causalReverseChecker,
} satisfies CheckerPlugin
