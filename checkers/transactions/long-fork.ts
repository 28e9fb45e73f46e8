/**
 * Long forks: of two read-only transactions each saw a write that the other one missed, so that no order of the
 * writes explains both (Jepsen's `long-fork`). Parallel snapshot isolation allows it, snapshot isolation does
 * not. Every key must be written once: then, of the reads of the same keys sorted by the number of written
 * keys, each must contain the one before. O(reads · (keys + log reads)).
 */
import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { appendTo } from '../core/maps.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import type { Meter } from '../shared/limits.ts'
import { accesses, writtenOnce } from './isolation/accesses.ts'
import { NULL_CODE, type Transactions, transactionsOf } from './isolation/columns.ts'
import { formatKey, indexesOf, operation } from './isolation/describe.ts'

const most = 10

/** A transaction that only read: which of its keys it saw written. */
interface Read {
  readonly one: number
  readonly keys: readonly number[]
  readonly seen: ReadonlySet<number>
}

const readsByKeys = (
  transactions: Transactions,
  meter: Meter,
): ReadonlyMap<string, readonly Read[]> => {
  const groups = new Map<string, Read[]>()
  for (const { one, reads, writes } of accesses(transactions)) {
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

/** Each read with the next larger one that does not hold all of it. */
const forksOf = (reads: readonly Read[]): readonly Fork[] => {
  const bySize = reads.toSorted((a, b) => a.seen.size - b.seen.size)
  return bySize.slice(1).flatMap((other, place): readonly Fork[] => {
    const one = bySize[place]!
    return [...one.seen].every((key) => other.seen.has(key)) ? [] : [[one, other]]
  })
}

const describeFork = (
  transactions: Transactions,
  writer: ReadonlyMap<number, number>,
  [one, other]: Fork,
): Anomaly => {
  const ahead = (a: Read, b: Read): number =>
    a.keys.find((key) => a.seen.has(key) && !b.seen.has(key))!
  const keys = [ahead(one, other), ahead(other, one)]
  const [first, second] = keys.map((key) => formatKey(transactions, key))
  const wrote = keys.flatMap((key) => writer.get(key) ?? [])
  return {
    type: 'long-fork',
    summary:
      `${operation(transactions, one.one)} saw ${first} written and ${second} not, ` +
      `${operation(transactions, other.one)} saw ${second} written and ${first} not: no order of the two writes explains both`,
    ops: indexesOf(transactions, [one.one, other.one, ...wrote]),
  }
}

export const longFork = defineChecker('long-fork', (history, meter) => {
  const transactions = transactionsOf(history, 'rw-register')
  const { writer, doubt } = writtenOnce(transactions)
  const groups = readsByKeys(transactions, meter)
  const forks = doubt === undefined ? [...groups.values()].flatMap(forksOf) : []
  const anomalies = forks.slice(0, most).map((fork) => describeFork(transactions, writer, fork))
  const sizes = [...groups.values()].map((group) => group.length)
  const stats = { reads: sizes.reduce((sum, size) => sum + size, 0), forks: forks.length }
  const compared = sizes.some((size) => size > 1)
  return makeVerdict(
    anomalies,
    [doubt],
    stats,
    compared ? undefined : 'no two reads of the same keys completed',
  )
})

export default {
  summary: 'all reads of several keys see the writes in the same order',
  check: longFork,
} satisfies CheckerPlugin
