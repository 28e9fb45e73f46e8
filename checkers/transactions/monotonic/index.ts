/**
 * Checks reads of lists that only grow (Jepsen's `monotonic` workloads). Only lengths are compared; `list-append` checks the
 * contents. O(n log n).
 * - `non-monotonic-read`: a process read a shorter list than it had read before.
 * - `cyclic-reads`: in every order of the reads, some list shrinks. For example, one transaction reads x = [1], y = [], and
 * another reads x = [], y = [1].
 *
 * Counters are treated as lengths, in either of Jepsen's formats: `{0 3, 1 5}`, or a timestamp and a number, `["2018-…" 3]`.
 * Rows of the form `{:val 3, :sts …}` are checked by `rows.ts`.
 */
import type { Anomaly, CheckerPlugin, Edge, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { NotInModel, primitive } from '../../core/model.ts'
import { type Cycle, findShortCycles } from '../../shared/cycles.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { buildDigraph, EdgeList } from '../../shared/graph.ts'
import type { Meter } from '../../shared/limits.ts'
import { PASS } from '../../shared/relations.ts'
import { accesses } from '../isolation/accesses.ts'
import {
  NULL_CODE,
  SCALAR,
  type Transactions,
  transactionsOf,
  valueFor,
} from '../isolation/columns.ts'
import { formatKey, formatRead, indexesOf, operation } from '../isolation/describe.ts'
import { asTransactions, isPlain, unexpectedPlainOperation } from '../isolation/plain.ts'
import { checkRows, hasRows } from './rows.ts'

const most = 10

/** One list as one transaction read it. */
interface Reading {
  readonly one: number
  readonly at: number
  readonly length: number
}

/** The value of a counter that does not exist yet. */
const MISSING = -1

/** Converts counter reads, and the results of increments, to read-only transactions. */
const withNumbers = (history: History): History =>
  asTransactions(history, (operation) => {
    const { f, value: asked } = operation.invoke
    if (f !== 'read' && f !== 'inc' && f !== 'read-at')
      throw unexpectedPlainOperation(operation, '"read" or "inc"')
    // // `read-at` reads at a chosen timestamp, so it may return older values.
    if (operation.outcome !== 'ok' || f === 'read-at') return []
    const found = operation.completion!.value
    const numbers = isStamped(found) ? { value: found[1] } : found
    if (typeof numbers === 'object' && numbers !== null && !Array.isArray(numbers))
      if (Object.values(numbers).every((one) => one === null || typeof one === 'number'))
        return Object.entries(numbers).map(([key, one]) => ['r', key, one ?? MISSING])
    // // An increment that only echoes its argument has not read the counter.
    if (f === 'inc' && primitive(found) === primitive(asked)) return []
    throw new NotInModel(
      `operation ${operation.invoke.index}: value ${JSON.stringify(found)}: expected numbers by key, or ` +
        '[timestamp, number]; lists are read in transactions, [["r", key, list]]',
    )
  })

/** Whether the value is [timestamp, number]. The timestamp must be a string, because two numbers could be a list. */
const isStamped = (value: unknown): value is readonly [string, unknown] =>
  Array.isArray(value) && value.length === 2 && typeof value[0] === 'string'

const grow = (transactions: Transactions, meter: Meter): Verdict => {
  const byKey = readings(transactions, meter)
  const backwards = [...byKey.values()].flatMap((all) => backwardsIn(transactions, all))
  if (backwards.length === 0) meter.poll()
  const { cycles, total } = findShortCycles(growth(transactions, byKey), most)
  const stats = {
    transactions: transactions.size,
    'non-monotonic-read': backwards.length,
    'cyclic-reads': total,
  }
  const anomalies = [
    ...backwards.slice(0, most).map((pair) => describeBackwardsRead(transactions, pair)),
    ...cycles.map((cycle) => describeCycle(transactions, byKey, cycle)),
  ]
  const compared = [...byKey.values()].some((all) => all.length > 1)
  return makeVerdict(anomalies, [], stats, compared ? undefined : 'nothing was read twice')
}

const readings = (
  transactions: Transactions,
  meter: Meter,
): ReadonlyMap<number, readonly Reading[]> => {
  const byKey = new Map<number, Reading[]>()
  for (const { one, reads } of accesses(transactions)) {
    meter.step()
    for (const [key, at] of reads) {
      appendTo(byKey, key, { one, at, length: sizeOf(transactions, at) })
    }
  }
  return byKey
}

/** The length of a list (0 for nil), or the value of a counter. */
const sizeOf = (transactions: Transactions, at: number): number => {
  const { length, value } = transactions
  if (length[at] !== SCALAR) return length[at]!
  return value[at] === NULL_CODE ? 0 : Number(valueFor(transactions, value[at]!))
}

/** The reads that are shorter than an earlier read by the same process, each paired with that read. */
const backwardsIn = (
  { process }: Transactions,
  all: readonly Reading[],
): readonly (readonly [longer: Reading, shorter: Reading])[] => {
  const longest = new Map<number, Reading>()
  return all.flatMap((reading) => {
    const own = process[reading.one]!
    const before = longest.get(own)
    if (before === undefined || reading.length >= before.length) longest.set(own, reading)
    return before !== undefined && reading.length < before.length
      ? [[before, reading] as const]
      : []
  })
}

/** Orders each reader before the readers of longer lists. One helper node per distinct length keeps the graph linear in size. */
const growth = (transactions: Transactions, byKey: ReadonlyMap<number, readonly Reading[]>) => {
  const edges = new EdgeList(transactions.size)
  for (const all of byKey.values()) {
    const sorted = all.toSorted((a, b) => a.length - b.length)
    let behind = edges.node()
    for (const [place, { one, length }] of sorted.entries()) {
      const before = sorted[place - 1]
      if (before !== undefined && before.length < length) {
        const next = edges.node()
        edges.add(behind, next, PASS)
        for (let at = place - 1; at >= 0 && sorted[at]!.length === before.length; at--)
          edges.add(sorted[at]!.one, next, PASS)
        behind = next
      }
      edges.add(behind, one, PASS)
    }
  }
  return buildDigraph(edges)
}

const describeBackwardsRead = (
  transactions: Transactions,
  [longer, shorter]: readonly [Reading, Reading],
): Anomaly => ({
  type: 'non-monotonic-read',
  summary:
    `process ${transactions.process[longer.one]} read ${words(transactions, longer)} (${operation(transactions, longer.one)}), ` +
    `and ${words(transactions, shorter)} later (${operation(transactions, shorter.one)})`,
  ops: indexesOf(transactions, [longer.one, shorter.one]),
})

const words = (transactions: Transactions, { at }: Reading): string => {
  const found = transactions.value[at] === NULL_CODE ? '[]' : formatRead(transactions, at)
  return `${formatKey(transactions, transactions.key[at]!)} = ${found}`
}

const describeCycle = (
  transactions: Transactions,
  byKey: ReadonlyMap<number, readonly Reading[]>,
  cycle: Cycle,
): Anomaly => {
  const readers = cycle.filter((node) => node < transactions.size)
  const edges = readers.map((from, place): Edge => {
    const to = readers[(place + 1) % readers.length]!
    const [first, second] = [from, to].map((one) => indexesOf(transactions, [one])[0]!)
    const why = shorterThan(transactions, byKey, from, to)
    return { from: first!, to: second!, relation: 'monotonic', why }
  })
  return {
    type: 'cyclic-reads',
    summary: `no order of the reads lets all lists grow: ${edges.map(({ why }) => why).join('; ')}`,
    ops: indexesOf(transactions, readers),
    edges,
  }
}

const shorterThan = (
  transactions: Transactions,
  byKey: ReadonlyMap<number, readonly Reading[]>,
  from: number,
  to: number,
): string => {
  for (const all of byKey.values()) {
    const [first, second] = [from, to].map((one) => all.find((reading) => reading.one === one))
    if (first === undefined || second === undefined || first.length >= second.length) continue
    return (
      `${operation(transactions, from)} read ${words(transactions, first)}, ` +
      `${operation(transactions, to)} ${words(transactions, second)}`
    )
  }
  throw new Error(`no list is shorter for ${from} than for ${to}`)
}

export const monotonic = definePerKeyChecker('monotonic', (history, meter) => {
  if (!isPlain(history)) return grow(transactionsOf(history, 'list-append'), meter)
  return hasRows(history)
    ? checkRows(history, meter)
    : grow(transactionsOf(withNumbers(history), 'rw-register'), meter)
})

export default {
  summary: 'lists only grow, and all reads agree on the order',
  check: monotonic,
} satisfies CheckerPlugin
