/**
 * Checks reads of lists that only grow (Jepsen's `monotonic` workloads). Only lengths are compared; `list-append`
 * checks the contents. O(n log n).
 * - `non-monotonic-read`: a process read a shorter list than it had read before.
 * - `cyclic-reads`: in every order of the reads, some list shrinks. For example, one transaction reads x = [1], y = [],
 *   and another reads x = [], y = [1].
 *
 * Counters are treated as lengths, in either of Jepsen's formats: `{0 3, 1 5}`, or a timestamp and a number,
 * `["2018-…" 3]`. Rows of the form `{:val 3, :sts …}` are checked by `rows.ts`.
 */

import type { Anomaly, CheckerPlugin, Edge, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { primitive, UnsupportedOperationError } from '../../core/model.ts'
import { onlyIfBroken, withRules } from '../../core/rule.ts'
import { convergenceRules, setRules } from '../../rules/collections.ts'
import { pickIsolationRules } from '../../rules/transactions.ts'
import { type Cycle, findShortCycles } from '../../shared/cycles.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { buildDigraph, EdgeList } from '../../shared/graph.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { PASS } from '../../shared/relations.ts'
import { listReadWriteSets } from '../isolation/accesses.ts'
import {
  buildTransactionColumns,
  NULL_CODE,
  SCALAR,
  type TransactionColumns,
  valueOfCode,
} from '../isolation/columns.ts'
import { formatKey, formatRead, operation, toInvocationIndexes } from '../isolation/describe.ts'
import { asTransactions, hasOnlyPlainOperations, unexpectedPlainOperation } from '../isolation/plain.ts'
import { checkRows, hasRows } from './rows.ts'

const MAX_REPORTED = 10

/** The last three rules name the anomalies of `rows.ts`. */
const rules = [
  ...pickIsolationRules('session-order', 'long-fork'),
  ...[convergenceRules.lost, convergenceRules.duplicated].map(onlyIfBroken),
  onlyIfBroken({ ...setRules['causal-reverse'], anomalies: ['reordered'] }),
]

/** A read of one list: `one` is the transaction, and `at` is the micro-operation. */
interface ListRead {
  readonly one: number
  readonly at: number
  readonly length: number
}

/** The value of a counter that does not exist yet. */
const MISSING = -1

/** Converts counter reads, and the results of increments, to read-only transactions. */
const convertCounterReads = (history: History): History =>
  asTransactions(history, (operation) => {
    const { f, value: argument } = operation.invoke
    if (f !== 'read' && f !== 'inc' && f !== 'read-at') throw unexpectedPlainOperation(operation, '"read" or "inc"')
    // Ignore `read-at` operations. They read at a chosen timestamp, so they may return older values.
    if (operation.outcome !== 'ok' || f === 'read-at') return []
    const found = operation.completion!.value
    const numbers = isTimestampedNumber(found) ? { value: found[1] } : found
    if (typeof numbers === 'object' && numbers !== null && !Array.isArray(numbers))
      if (Object.values(numbers).every((one) => one === null || typeof one === 'number'))
        return Object.entries(numbers).map(([key, one]) => ['r', key, one ?? MISSING])
    // An increment that only echoes its argument has not read the counter.
    if (f === 'inc' && primitive(found) === primitive(argument)) return []
    throw new UnsupportedOperationError(
      `operation ${operation.invoke.index}: value ${JSON.stringify(found)}: expected numbers by key, or ` +
        '[timestamp, number]; lists are read in transactions, [["r", key, list]]',
    )
  })

/** Whether the value is [timestamp, number]. The timestamp must be a string, because two numbers could be a list. */
const isTimestampedNumber = (value: unknown): value is readonly [string, unknown] =>
  Array.isArray(value) && value.length === 2 && typeof value[0] === 'string'

const checkGrowth = (transactions: TransactionColumns, meter: ResourceMeter): Verdict => {
  const byKey = groupReadsByKey(transactions, meter)
  const backwards = [...byKey.values()].flatMap((all) => findBackwardsReads(transactions, all))
  if (backwards.length === 0) meter.poll()
  const { cycles, total } = findShortCycles(buildGrowthGraph(transactions, byKey), MAX_REPORTED)
  const stats = {
    transactions: transactions.size,
    'non-monotonic-read': backwards.length,
    'cyclic-reads': total,
  }
  const anomalies = [
    ...backwards.slice(0, MAX_REPORTED).map((pair) => describeBackwardsRead(transactions, pair)),
    ...cycles.map((cycle) => describeCycle(transactions, byKey, cycle)),
  ]
  const compared = [...byKey.values()].some((all) => all.length > 1)
  return makeVerdict(anomalies, [], stats, compared ? undefined : 'nothing was read twice')
}

const groupReadsByKey = (
  transactions: TransactionColumns,
  meter: ResourceMeter,
): ReadonlyMap<number, readonly ListRead[]> => {
  const byKey = new Map<number, ListRead[]>()
  for (const { one, reads } of listReadWriteSets(transactions)) {
    meter.step()
    for (const [key, at] of reads) {
      appendTo(byKey, key, { one, at, length: sizeOf(transactions, at) })
    }
  }
  return byKey
}

/** The length of a list (0 for nil), or the value of a counter. */
const sizeOf = (transactions: TransactionColumns, at: number): number => {
  const { length, value } = transactions
  if (length[at] !== SCALAR) return length[at]!
  return value[at] === NULL_CODE ? 0 : Number(valueOfCode(transactions, value[at]!))
}

/** Finds each read that returned a shorter list than an earlier read by the same process, and returns both reads. */
const findBackwardsReads = (
  { process }: TransactionColumns,
  all: readonly ListRead[],
): readonly (readonly [longer: ListRead, shorter: ListRead])[] => {
  const longest = new Map<number, ListRead>()
  return all.flatMap((reading) => {
    const readerProcess = process[reading.one]!
    const before = longest.get(readerProcess)
    if (before === undefined || reading.length >= before.length) longest.set(readerProcess, reading)
    return before !== undefined && reading.length < before.length ? [[before, reading] as const] : []
  })
}

/**
 * Builds a graph in which each reader precedes the readers of longer lists. The edges go through one helper node per
 * length, so the graph has linear size.
 */
const buildGrowthGraph = (transactions: TransactionColumns, byKey: ReadonlyMap<number, readonly ListRead[]>) => {
  const edges = new EdgeList(transactions.size)
  for (const all of byKey.values()) {
    const sorted = all.toSorted((a, b) => a.length - b.length)
    let helper = edges.node()
    for (const [index, { one, length }] of sorted.entries()) {
      const before = sorted[index - 1]
      if (before !== undefined && before.length < length) {
        const next = edges.node()
        edges.add(helper, next, PASS)
        for (let at = index - 1; at >= 0 && sorted[at]!.length === before.length; at--)
          edges.add(sorted[at]!.one, next, PASS)
        helper = next
      }
      edges.add(helper, one, PASS)
    }
  }
  return buildDigraph(edges)
}

const describeBackwardsRead = (
  transactions: TransactionColumns,
  [longer, shorter]: readonly [ListRead, ListRead],
): Anomaly => ({
  type: 'non-monotonic-read',
  summary:
    `process ${transactions.process[longer.one]} read ${formatListRead(transactions, longer)} (${operation(transactions, longer.one)}), ` +
    `and ${formatListRead(transactions, shorter)} later (${operation(transactions, shorter.one)})`,
  ops: toInvocationIndexes(transactions, [longer.one, shorter.one]),
})

const formatListRead = (transactions: TransactionColumns, { at }: ListRead): string => {
  const found = transactions.value[at] === NULL_CODE ? '[]' : formatRead(transactions, at)
  return `${formatKey(transactions, transactions.key[at]!)} = ${found}`
}

const describeCycle = (
  transactions: TransactionColumns,
  byKey: ReadonlyMap<number, readonly ListRead[]>,
  cycle: Cycle,
): Anomaly => {
  const readers = cycle.filter((node) => node < transactions.size)
  const edges = readers.map((from, index): Edge => {
    const to = readers[(index + 1) % readers.length]!
    const [first, second] = [from, to].map((one) => toInvocationIndexes(transactions, [one])[0]!)
    const why = explainGrowthEdge(transactions, byKey, from, to)
    return { from: first!, to: second!, relation: 'monotonic', why }
  })
  return {
    type: 'cyclic-reads',
    summary: `no order of the reads lets all lists grow: ${edges.map(({ why }) => why).join('; ')}`,
    ops: toInvocationIndexes(transactions, readers),
    edges,
  }
}

const explainGrowthEdge = (
  transactions: TransactionColumns,
  byKey: ReadonlyMap<number, readonly ListRead[]>,
  from: number,
  to: number,
): string => {
  for (const all of byKey.values()) {
    const [first, second] = [from, to].map((one) => all.find((reading) => reading.one === one))
    if (first === undefined || second === undefined || first.length >= second.length) continue
    return (
      `${operation(transactions, from)} read ${formatListRead(transactions, first)}, ` +
      `${operation(transactions, to)} ${formatListRead(transactions, second)}`
    )
  }
  throw new Error(`no list is shorter for ${from} than for ${to}`)
}

export const monotonicChecker = withRules(
  rules,
  definePerKeyChecker('monotonic', (history, meter) => {
    if (!hasOnlyPlainOperations(history)) return checkGrowth(buildTransactionColumns(history, 'list-append'), meter)
    return hasRows(history)
      ? checkRows(history, meter)
      : checkGrowth(buildTransactionColumns(convertCounterReads(history), 'rw-register'), meter)
  }),
)

export default {
  summary: 'lists only grow, and all reads agree on the order',
  check: monotonicChecker,
} satisfies CheckerPlugin
