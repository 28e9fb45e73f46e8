import { expect, test } from 'vitest'
import { levels } from '../weak-consistency/spectrum/levels.ts'
import { isolationLevels } from './isolation-lattice.ts'
import { consistencyModels, findIsolationLevel, implies, parseStalenessBound } from './promises.ts'

test('linearizability implies every consistency model, and every model implies best-effort', () => {
  for (const promise of consistencyModels)
    expect([implies('linearizable', promise), implies(promise, 'best-effort')]).toEqual([true, true])
})

test('only three pairs of consistency models are equivalent', () => {
  const pairs = consistencyModels.flatMap((one, at) =>
    consistencyModels
      .slice(at + 1)
      .filter((other) => implies(one, other) && implies(other, one))
      .map((other) => [one, other]),
  )
  expect(pairs).toEqual([
    ['linearizable', 'strict-serializable'],
    ['sequential', 'strong-session-serializable'],
    ['causal', 'causal-convergence'],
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

test('every isolation level and every level of --promise all is a promise', () => {
  expect(consistencyModels).toEqual(expect.arrayContaining([...isolationLevels, ...levels.map(({ name }) => name)]))
})

test.each([
  [':500ms', { milliseconds: 500 }],
  [':1.5s', { milliseconds: 1500 }],
  [':3-versions', { versions: 3 }],
  [':5s:1-version', { milliseconds: 5000, versions: 1 }],
  ...['', ':', ':500', ':0-versions', ':5x', ':-1s', ':2d', ':5s:', ':5s:6s'].map((text) => [text, undefined] as const),
])('the bound of bounded-staleness%s is %j', (text, bound) => {
  expect(parseStalenessBound(`bounded-staleness${text}`)).toEqual(bound)
})

test('a bound implies the wider bounds of its unit', () => {
  const others = ['2s', '500ms', '9-versions'].map((bound) =>
    implies('bounded-staleness:1s', `bounded-staleness:${bound}`),
  )
  expect(others).toEqual([true, false, false])
})
