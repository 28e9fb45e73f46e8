import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { buildProof } from './proof.ts'
import { readRunEvents } from './run-events.ts'

/** Returns the values that a proof of these operations shows in 40 characters. */
const shownValues = (summary: string, calls: readonly (readonly [f: string, value: unknown])[]) => {
  const history = History.from(
    calls.flatMap(([f, value]) => (['invoke', 'ok'] as const).map((type) => ({ process: 0, type, f, value }))),
  )
  const anomaly = { checker: 'c', type: 't', summary, ops: calls.map((_, at) => 2 * at) }
  return buildProof(history, anomaly, readRunEvents(history), {
    limit: 8,
    width: 40,
  }).operations.map(({ value }) => value)
}

const padding = Array.from({ length: 20 }, (_, key) => ['append', 100 + key, 1])

test('a long transaction shows the micro-operation that the checker names', () => {
  const [value] = shownValues('T1 read x = [7]', [['txn', [...padding, ['r', 'x', [7]], ...padding]]])
  expect(value).toContain('… · r x [7] · …')
})

test('a long transaction shows the micro-operation that conflicts with another transaction', () => {
  const [value] = shownValues('', [
    ['txn', [...padding, ['r', 'x', null]]],
    ['txn', [['w', 'x', 1]]],
  ])
  expect(value).toMatch(/… · r x$/)
})

test('a long list shows the named element and the last element', () => {
  const list = Array.from({ length: 50 }, (_, element) => element)
  expect(shownValues('T1 saw 23', [['txn', [['r', 'x', list]]]])).toEqual(['r x […, 23, …, 49]'])
})

test('an assign shows the key of the proof first, with its offset', () => {
  const assigned = [9, 8, 7, 6, 2].map((key) => [key, 0])
  const [value] = shownValues('', [
    ['assign', assigned],
    ['send', [['send', 2, [0, 4]]]],
  ])
  expect(value).toMatch(/^2 from offset 0 · 9 from offset 0/)
})
