/**
 * Finds long forks (Jepsen's `long-fork`): two read-only transactions each see a write that the other misses, so no
 * order of the writes explains both. Parallel snapshot isolation allows this; snapshot isolation does not.
 *
 * Example: T1 reads x = 1, y = nil, and T2 reads x = nil, y = 1.
 *
 * Every key must be written at most once. Sort the reads of the same keys by how many writes they saw. Without a fork,
 * each read includes all writes of the previous one. O(reads · (keys + log reads)).
 */

import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { appendTo } from '../core/maps.ts'
import { withRules } from '../core/rule.ts'
import { pickIsolationRules } from '../rules/transactions.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import type { ResourceMeter } from '../shared/limits.ts'
import { findSingleWriters, listReadWriteSets } from './isolation/accesses.ts'
import { buildTransactionColumns, NULL_CODE, type TransactionColumns } from './isolation/columns.ts'
import { formatKey, operation, toInvocationIndexes } from './isolation/describe.ts'

const MAX_REPORTED = 10

/** A read-only transaction. `seen` holds the keys that it read as non-nil. */
interface Read {
  readonly one: number
  readonly keys: readonly number[]
  readonly seen: ReadonlySet<number>
}

const groupReadsByKeys = (
  transactions: TransactionColumns,
  meter: ResourceMeter,
): ReadonlyMap<string, readonly Read[]> => {
  const groups = new Map<string, Read[]>()
  for (const { one, reads, writes } of listReadWriteSets(transactions)) {
    meter.step()
    if (writes.size > 0 || reads.size < 2) continue
    const keys = [...reads.keys()].sort((a, b) => a - b)
    const seen = keys.filter((key) => transactions.value[reads.get(key)!] !== NULL_CODE)
    const name = keys.join()
    appendTo(groups, name, { one, keys, seen: new Set(seen) })
  }
  return groups
}

type Fork = readonly [one: Read, other: Read]

/**
 * Finds long forks among reads of the same keys. After sorting by the number of writes seen, each read must see every
 * write that the previous read saw.
 */
const findForks = (reads: readonly Read[]): readonly Fork[] => {
  const bySize = reads.toSorted((a, b) => a.seen.size - b.seen.size)
  return bySize.slice(1).flatMap((other, index): readonly Fork[] => {
    const one = bySize[index]!
    return [...one.seen].every((key) => other.seen.has(key)) ? [] : [[one, other]]
  })
}

const describeFork = (
  transactions: TransactionColumns,
  writer: ReadonlyMap<number, number>,
  [one, other]: Fork,
): Anomaly => {
  const keySeenOnlyBy = (a: Read, b: Read): number => a.keys.find((key) => a.seen.has(key) && !b.seen.has(key))!
  const keys = [keySeenOnlyBy(one, other), keySeenOnlyBy(other, one)]
  const [first, second] = keys.map((key) => formatKey(transactions, key))
  const wrote = keys.flatMap((key) => writer.get(key) ?? [])
  return {
    type: 'long-fork',
    summary:
      `${operation(transactions, one.one)} saw ${first} written and ${second} not, ` +
      `${operation(transactions, other.one)} saw ${second} written and ${first} not: no order of the two writes explains both`,
    ops: toInvocationIndexes(transactions, [one.one, other.one, ...wrote]),
  }
}

export const longForkChecker = withRules(
  pickIsolationRules('long-fork'),
  defineChecker('long-fork', (history, meter) => {
    const transactions = buildTransactionColumns(history, 'rw-register')
    const { writer, unknownReason } = findSingleWriters(transactions)
    const groups = groupReadsByKeys(transactions, meter)
    const forks = unknownReason === undefined ? [...groups.values()].flatMap(findForks) : []
    const anomalies = forks.slice(0, MAX_REPORTED).map((fork) => describeFork(transactions, writer, fork))
    const sizes = [...groups.values()].map((group) => group.length)
    const stats = { reads: sizes.reduce((sum, size) => sum + size, 0), forks: forks.length }
    const compared = sizes.some((size) => size > 1)
    return makeVerdict(
      anomalies,
      [unknownReason],
      stats,
      compared ? undefined : 'no two reads of the same keys completed',
    )
  }),
)

export default {
  summary: 'all reads of several keys see the writes in the same order',
  check: longForkChecker,
} satisfies CheckerPlugin
