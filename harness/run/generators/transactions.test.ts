import { describe, expect, test } from 'vitest'
import type { History } from '../../../checkers/core/history/history.ts'
import { stream } from '../../base/random.ts'
import { simulate } from '../simulate-calls.ts'
import { limit, type TransactionCall, transactionSettings, transactions } from './index.ts'

type Operation = readonly [f: 'r' | 'w', key: number, value: number | null]

const run = async (options: Partial<Parameters<typeof transactionSettings>[0]>, count = 2000) => {
  const habits = transactionSettings({
    keys: 4,
    'key-choice': 'exponential',
    'txn-length': 4,
    'writes-per-key': 20,
    ...options,
  })
  const history: History<TransactionCall<Operation>> = await simulate({
    threads: 3,
    generator: limit(
      count,
      transactions<Operation>(stream(7), habits, {
        read: (key) => ['r', key, null],
        write: (key, value) => ['w', key, value],
      }),
    ),
    invoke: () => ({ afterMs: 1 }),
  })
  return [...history.operations()].map(({ invoke }) => invoke.value)
}

const writes = (transactions: readonly (readonly Operation[])[]): readonly Operation[] =>
  transactions.flat().filter(([f]) => f === 'w')

describe('transactions', () => {
  test('have 1 to txn-length operations, about half of them reads', async () => {
    const all = await run({})
    expect(new Set(all.map(({ length }) => length))).toEqual(new Set([1, 2, 3, 4]))
    expect(writes(all).length / all.flat().length).toBeCloseTo(0.5, 1)
  })

  test('write 1, 2, 3 … to each key, and move to a fresh key after at most writes-per-key writes', async () => {
    const all = writes(await run({}))
    const keys = new Set(all.map(([, key]) => key))
    expect(keys.size).toBeGreaterThan(100)
    for (const key of keys) {
      const own = all.filter((one) => one[1] === key)
      expect(own.map(([, , value]) => value)).toEqual(own.map((_, at) => at + 1))
      expect(own.length).toBeLessThanOrEqual(20)
    }
  })

  test('choose keys uniformly or exponentially, according to key-choice', async () => {
    const shares = async (choice: 'uniform' | 'exponential') => {
      const all = (await run({ 'key-choice': choice, 'writes-per-key': 100000 })).flat()
      return [0, 1, 2, 3].map((key) => all.filter((one) => one[1] === key).length / all.length)
    }
    for (const share of await shares('uniform')) expect(share).toBeCloseTo(0.25, 1)
    const [first, second, third, fourth] = await shares('exponential')
    expect(second! / first!).toBeCloseTo(2, 0)
    expect(third! / second!).toBeCloseTo(2, 0)
    expect(fourth! / third!).toBeCloseTo(2, 0)
  })
})
