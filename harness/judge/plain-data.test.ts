import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { copyValue, formatValue } from '../../checkers/core/js-values.ts'
import { copyPlainData, equalsPlainData, isPlainData } from './plain-data.ts'

const anything = fc.anything({
  key: fc.constantFrom('a', 'b', '0', '__proto__'),
  values: [fc.constantFrom(1, '1', null, undefined, Number.NaN)],
  maxDepth: 2,
  maxKeys: 2,
  withMap: true,
  withSparseArray: true,
  withNullPrototype: true,
})

test('plain data is copied and compared like any other value', async () => {
  await fc.assert(
    fc.property(
      anything.filter((value) => isPlainData(value)),
      anything,
      (plain, other) => {
        expect(copyPlainData(plain)).toStrictEqual(copyValue(plain))
        expect(equalsPlainData(copyPlainData(plain), plain)).toBe(true)
        if (equalsPlainData(other, plain)) expect(formatValue(other, 'kept')).toBe(formatValue(plain, 'kept'))
      },
    ),
    { numRuns: 500 },
  )
})

test('a copy shares nothing with its original', () => {
  const original = { lists: [{ items: [1] }] }
  copyPlainData(original).lists[0]!.items.push(2)
  expect(original).toEqual({ lists: [{ items: [1] }] })
})

test('the order of fields matters', () => {
  expect(equalsPlainData({ a: 1, b: 1 }, { b: 1, a: 1 })).toBe(false)
})

const shared = [1]

test.each([
  ['an object that occurs twice', { a: shared, b: shared }],
  ['a list with a property', Object.assign([1], { next: 2 })],
  ['a map', { a: new Map() }],
  ['an instance of a class', new (class Account {})()],
])('%s is not plain data', (_, value) => {
  expect(isPlainData(value)).toBe(false)
})
