/**
 * Finds write skew (A5B in Berenson et al., SIGMOD 1995; Adya's G2-item): two transactions write different keys, and
 * each misses the other's write. Snapshot isolation allows this; serializability does not.
 *
 * Example: T1 reads y = nil and writes x; T2 reads x = nil and writes y.
 *
 * Every key must start as nil and be written at most once, so a transaction that reads nil precedes the key's writer.
 * O(micro-operations).
 */

import type { Anomaly, CheckerPlugin } from '../core/checker.ts'
import { withRules } from '../core/rule.ts'
import { pickIsolationRules } from '../rules/transactions.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { findSingleWriters, listReadWriteSets, type ReadWriteSets, vacuousReason } from './isolation/accesses.ts'
import { buildTransactionColumns, NULL_CODE, type TransactionColumns } from './isolation/columns.ts'
import { formatKey, operation, toInvocationIndexes } from './isolation/describe.ts'

const MAX_REPORTED = 10

interface Skew {
  readonly one: ReadWriteSets
  readonly other: ReadWriteSets
  /**
   * The two keys of the skew. Transaction `one` wrote key `written` and read key `read` as nil; transaction `other` did
   * the reverse.
   */
  readonly written: number
  readonly read: number
}

const findSkews = (
  { value }: TransactionColumns,
  writer: ReadonlyMap<number, number>,
  all: readonly ReadWriteSets[],
): readonly Skew[] => {
  const readsNil = ({ reads }: ReadWriteSets, key: number): boolean =>
    reads.has(key) && value[reads.get(key)!] === NULL_CODE
  const skews: Skew[] = []
  for (const one of all)
    for (const read of one.reads.keys()) {
      const other = all[writer.get(read) ?? one.one]!
      if (other.one <= one.one || !readsNil(one, read)) continue
      const written = [...one.writes.keys()].find((key) => readsNil(other, key))
      if (written !== undefined) skews.push({ one, other, written, read })
    }
  return skews
}

const describeSkew = (transactions: TransactionColumns, { one, other, written, read }: Skew): Anomaly => {
  const [first, second] = [operation(transactions, one.one), operation(transactions, other.one)]
  const [x, y] = [formatKey(transactions, written), formatKey(transactions, read)]
  const edge = (from: ReadWriteSets, to: ReadWriteSets, why: string) => {
    const [a, b] = [from, to].map((access) => toInvocationIndexes(transactions, [access.one])[0]!)
    return { from: a!, to: b!, relation: 'rw', why }
  }
  return {
    type: 'write-skew',
    summary:
      `${first} read ${y} before ${second} wrote it, and ${second} read ${x} before ${first} wrote it: ` +
      'each must come before the other one',
    ops: toInvocationIndexes(transactions, [one.one, other.one]),
    edges: [
      edge(one, other, `${first} read ${y} = nil and did not see what ${second} wrote`),
      edge(other, one, `${second} read ${x} = nil and did not see what ${first} wrote`),
    ],
  }
}

export const writeSkewChecker = withRules(
  pickIsolationRules('write-skew'),
  defineChecker('write-skew', (history, meter) => {
    const transactions = buildTransactionColumns(history, 'rw-register')
    const { writer, unknownReason } = findSingleWriters(transactions)
    const all = [...listReadWriteSets(transactions)]
    meter.poll()
    const skews = unknownReason === undefined ? findSkews(transactions, writer, all) : []
    const stats = { transactions: transactions.size, 'write-skew': skews.length }
    const shown = skews.slice(0, MAX_REPORTED).map((skew) => describeSkew(transactions, skew))
    return makeVerdict(shown, [unknownReason], stats, vacuousReason(transactions))
  }),
)

export default {
  summary: 'no write skew between pairs of transactions',
  check: writeSkewChecker,
} satisfies CheckerPlugin
