/** Gives the `durability` checker small histories. `workloads/final-state.test.ts` runs it with workloads. */
import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import type { Checker } from '../../harness/index.ts'
import { done } from '../../harness/run/generators/index.ts'
import { withFinalReads } from './durability.ts'

const transact = (step: readonly unknown[], type: EventInput['type'] = 'ok'): readonly EventInput[] =>
  (['invoke', type] as const).map((one) => ({
    process: type === 'info' ? 1 : 0,
    type: one,
    f: 'txn',
    time: 0,
    value: [step],
  }))

const append = (element: number, type?: EventInput['type']) => transact(['append', 0, element], type)
const read = (...elements: readonly number[]) => transact(['r', 0, elements])

const judge = (claimed: string, ...transactions: readonly (readonly EventInput[])[]) => {
  const { checkers } = withFinalReads({ claimed, options: { settle: 0 } }, { generator: done, checkers: {} })
  return (checkers.durability as Checker)(History.from(transactions.flat()), unlimited).valid
}

test('a settled read that lacks a write is a loss, even if a later read has it', () => {
  expect(judge('serializable', append(1), read(), read(1))).toBe(false)
})

test('an append may overwrite another only if the promise allows lost updates', () => {
  expect(judge('serializable', append(1), append(2), read(2))).toBe(false)
  expect(judge('read-committed', append(1), append(2), read(2))).toBe(true)
  expect(judge('read-committed', append(1), append(2), read())).toBe(false)
})

test('a write of unknown outcome may be missing, and does not excuse the loss of another', () => {
  expect(judge('serializable', append(1), append(2, 'info'), read(1))).toBe(true)
  expect(judge('serializable', append(1), append(2, 'info'), read(2))).toBe(false)
})
