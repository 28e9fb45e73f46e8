/** Compares `WriterIndex` with a Map, for values that are numbered globally, per key, or in large strides. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type EventInput, HistoryBuilder } from '../../core/history/history.ts'
import { NONE } from '../../core/history/typed-arrays.ts'
import { buildTransactionColumns, getKeyName, type TransactionColumns, valueOfCode } from './columns.ts'
import { WriterIndex } from './writers.ts'

type Write = readonly [key: number, value: number]

/** Builds one transaction per write. */
const toTransactions = (writes: readonly Write[]): TransactionColumns => {
  const builder = new HistoryBuilder()
  for (const [key, value] of writes)
    for (const type of ['invoke', 'ok'] as const)
      builder.add({ type, process: 0, f: 'txn', value: [['w', key, value]] } satisfies EventInput)
  return buildTransactionColumns(builder.build(), 'rw-register')
}

const expectSameAsMap = (writes: readonly Write[], absent: readonly Write[]): void => {
  const transactions = toTransactions(writes)
  const { first, key, value, size, names } = transactions
  const writers = new WriterIndex(transactions)
  const known = new Map<string, number>()
  const duplicates: number[] = []
  for (let one = 0; one < size; one++) {
    const at = first[one]!
    const name = `${getKeyName(transactions, key[at]!)} ${valueOfCode(transactions, value[at]!)}`
    if (known.has(name)) duplicates.push(at)
    else known.set(name, at)
  }
  expect(writers.duplicates).toEqual(duplicates)
  for (const [name, number] of [...writes, ...absent]) {
    const found = writers.of(names.keys.indexOf(name), names.elements.code(number))
    expect(found).toBe(known.get(`${name} ${number}`) ?? NONE)
  }
}

const key = fc.nat(9)
const value = fc.oneof(
  fc.nat(40),
  fc.nat(9).map((stride) => stride * 2 ** 16),
  fc.integer(),
)

test('finds the first write of a value to a key, or NONE if there is none', async () => {
  const writes = fc.array(fc.tuple(key, value), { minLength: 1, maxLength: 400 })
  await fc.assert(fc.property(writes, fc.array(fc.tuple(key, value)), expectSameAsMap), { numRuns: 200 })
})

test.each<[string, (at: number) => Write]>([
  ['that come from one global counter', (at) => [at % 7, at]],
  ['that come from one counter per key', (at) => [at % 100, Math.floor(at / 100)]],
  ['that are 4,096 apart', (at) => [at % 7, at * 4096]],
])('agrees with a Map for values %s', (_, write) => {
  const writes = Array.from({ length: 5000 }, (_, at) => write(at))
  const absent = Array.from({ length: 500 }, (_, at): Write => [(at % 7) + 1, at * 11])
  expectSameAsMap(writes, absent)
})
