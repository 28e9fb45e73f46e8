/**
 * Causal reverse: a transaction sees a write and misses another one that was acknowledged before the first was
 * invoked, although nothing is ever deleted. Strict serializability forbids it, serializability does not. For
 * histories in which every key is written at most once, from nil (Jepsen's `causal-reverse`, found in
 * CockroachDB). O(micro-operations · log).
 */
import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { type History, OK } from '../core/history/history.ts'
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts'
import type { Meter } from '../shared/limits.ts'
import { type Accesses, accesses, unread, writtenOnce } from './isolation/accesses.ts'
import { NULL_CODE, type Transactions, transactionsOf } from './isolation/columns.ts'
import { formatKey, indexesOf, operation } from './isolation/describe.ts'
import { precedes } from './isolation/orders.ts'
import { asTransactions, isPlain, rowOf, rowsOf, strangeOperation } from './isolation/plain.ts'

const most = 10

interface Reverse {
  readonly reader: number
  /** What was seen, and what had been acknowledged before that was invoked. */
  readonly seen: number
  readonly missed: number
}

/** Reads of all rows, each with the row that was acknowledged first among those it misses: if any proves a reverse, it does. */
const withMissed = (history: History, meter: Meter): History => {
  const written = [...history.operations()]
    .filter(({ invoke, outcome }) => invoke.f === 'write' && outcome === 'ok')
    .toSorted((a, b) => a.completion!.index - b.completion!.index)
    .map(({ invoke }) => rowOf(invoke.value))
  return asTransactions(history, (operation) => {
    const { f, value } = operation.invoke
    if (f === 'write') return [['w', rowOf(value), true]]
    if (f !== 'read') throw strangeOperation(operation, '"read" or "write"')
    const rows = rowsOf(operation)
    if (rows === undefined) return []
    const seen = new Set(rows.map(rowOf))
    meter.step()
    const missed = written.find((row) => !seen.has(row))
    const all = [...seen].map((row) => ['r', row, true] as const)
    return missed === undefined ? all : [...all, ['r', missed, null]]
  })
}

/** The write seen that was invoked last, and the one missed that was acknowledged first: if any two prove it, these do. */
const reverseIn = (
  transactions: Transactions,
  writer: ReadonlyMap<number, number>,
  { one, reads }: Accesses,
): Reverse | undefined => {
  const { value, outcome, completed } = transactions
  let seen: number | undefined
  let missed: number | undefined
  for (const [key, at] of reads) {
    const by = writer.get(key)
    if (by === undefined || by === one) continue
    if (value[at] !== NULL_CODE) {
      if (seen === undefined || by > writer.get(seen)!) seen = key
    } else if (outcome[by] === OK)
      if (missed === undefined || completed[by]! < completed[writer.get(missed)!]!) missed = key
  }
  if (seen === undefined || missed === undefined) return undefined
  return precedes(transactions, writer.get(missed)!, writer.get(seen)!)
    ? { reader: one, seen, missed }
    : undefined
}

const describeReverse = (
  transactions: Transactions,
  writer: ReadonlyMap<number, number>,
  { reader, seen, missed }: Reverse,
): Anomaly => {
  const { history, completed, invoked } = transactions
  const [late, early] = [writer.get(seen)!, writer.get(missed)!]
  return {
    type: 'causal-reverse',
    summary:
      `${operation(transactions, reader)} saw ${formatKey(transactions, seen)}, which ${operation(transactions, late)} ` +
      `began to write at ${history.moment(invoked[late]!)}, and not ${formatKey(transactions, missed)}, which ` +
      `${operation(transactions, early)} had written by ${history.moment(completed[early]!)}`,
    ops: indexesOf(transactions, [reader, late, early]),
  }
}

export const causalReverse = definePerKeyChecker('causal-reverse', (history, meter) => {
  const told = isPlain(history) ? withMissed(history, meter) : history
  const transactions = transactionsOf(told, 'rw-register')
  const { writer, doubt } = writtenOnce(transactions)
  const found: Reverse[] = []
  for (const access of accesses(transactions)) {
    meter.step()
    const reverse = doubt === undefined ? reverseIn(transactions, writer, access) : undefined
    if (reverse !== undefined) found.push(reverse)
  }
  const stats = { transactions: transactions.size, 'causal-reverse': found.length }
  const shown = found
    .slice(0, most)
    .map((reverse) => describeReverse(transactions, writer, reverse))
  return makeVerdict(shown, [doubt], stats, unread(transactions))
})

export default {
  summary: 'a client that sees a write also sees all writes acknowledged before it began',
  check: causalReverse,
} satisfies CheckerPlugin
