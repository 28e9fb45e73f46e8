import { expect, test } from 'vitest'
import { consistencyModels, findIsolationLevel, implies } from './promises.ts'

test('linearizability implies every consistency model, and every model implies best-effort', () => {
  for (const promise of consistencyModels)
    expect([implies('linearizable', promise), implies(promise, 'best-effort')]).toEqual([true, true])
})

test('only two pairs of consistency models are equivalent', () => {
  const pairs = consistencyModels.flatMap((one, at) =>
    consistencyModels
      .slice(at + 1)
      .filter((other) => implies(one, other) && implies(other, one))
      .map((other) => [one, other]),
  )
  expect(pairs).toEqual([
    ['linearizable', 'strict-serializable'],
    ['sequential', 'strong-session-serializable'],
  ])
})

test.each([
  ['ordered-sequential', 'strong-session-serializable'],
  ['repeatable-read', 'repeatable-read'],
  ['causal', 'causal'],
  ['eventual', undefined],
])('the strongest isolation level that %s implies is %s', (promise, level) => {
  expect(findIsolationLevel(promise)).toBe(level)
})
