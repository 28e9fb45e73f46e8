import { isDeepStrictEqual } from 'node:util'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { copyValue, formatValue, fromRecordable, toRecordable } from './js-values.ts'
import { primitive } from './primitive.ts'

class Money {
  constructor(readonly cents: unknown) {}
}
class Weight {
  constructor(readonly cents: unknown) {}
}

/** Generates values from a few distinct leaves, so that many pairs of values are equal or nearly equal. */
const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2, depthSize: 'small' },
    fc.constantFrom<unknown>(1, 2, '1', '1n', 1n, Number.NaN, null, 'null', true),
    fc.nat(1).map((ms) => new Date(ms)),
    fc.nat(1).map((byte) => Uint8Array.of(byte)),
    fc.nat(1).map((byte) => Int8Array.of(byte)),
    fc.array(tie('value'), { maxLength: 2 }),
    fc.array(tie('value'), { maxLength: 2 }).map((items) => new Set(items)),
    fc.array(fc.tuple(fc.nat(1), tie('value')), { maxLength: 2 }).map((pairs) => new Map(pairs)),
    fc.dictionary(fc.constantFrom('a', 'b'), tie('value'), { noNullPrototype: true }),
    fc.tuple(fc.constantFrom(Money, Weight), tie('value')).map(([Type, one]) => new Type(one)),
  ),
}))

test('two recorded values are equal exactly when isDeepStrictEqual says so', async () => {
  const values = await fc.sample(value, { numRuns: 400 })
  const texts = values.map((one) => formatValue(one))
  const keys = values.map((one) => primitive(toRecordable(one)))
  const wrong = values.flatMap((one, a) =>
    values.filter((other, b) => {
      const isEqual = isDeepStrictEqual(one, other)
      return (texts[a] === texts[b]) !== isEqual || (keys[a] === keys[b]) !== isEqual
    }),
  )
  expect(wrong).toEqual([])
})

test('a recorded value is restored with its content and its classes', async () => {
  await fc.assert(fc.property(value, (one) => isDeepStrictEqual(fromRecordable(toRecordable(one)), one)))
})

test('the order of entries is ignored unless it is explicitly kept', () => {
  const [one, other] = [new Set([1, 2]), new Set([2, 1])]
  expect(formatValue(one)).toBe(formatValue(other))
  expect(formatValue(one, 'kept')).not.toBe(formatValue(other, 'kept'))
})

test('a copy shares nothing with the original, but keeps the references within it', () => {
  const entry = { bytes: Buffer.of(1) }
  const copy = copyValue({ list: [entry], byName: new Map([['a', entry]]) })
  copy.list[0]!.bytes[0] = 2
  expect([entry.bytes[0], copy.byName.get('a')!.bytes[0]]).toEqual([1, 2])
})

test('values from another realm, as under Jest, equal local values', () => {
  const foreign = runInNewContext('({ at: new Date(1), all: new Map([[1, [2]]]) })')
  expect(formatValue(foreign)).toBe(formatValue({ at: new Date(1), all: new Map([[1, [2]]]) }))
})

test('errors with different classes, messages or codes get different texts, and URLs are compared through toJSON', () => {
  const coded = Object.assign(new Error('a'), { code: 1 })
  const all = [
    new Error('a'),
    new Error('b'),
    new RangeError('a'),
    coded,
    new Error('a', { cause: 1 }),
    new DOMException('a', 'AbortError'),
    [],
    Object.assign([], { count: 1 }),
    new URL('a:1'),
    new URL('a:2'),
  ]
  expect(new Set(all.map((one) => formatValue(one))).size).toBe(all.length)
})

class Secret {
  readonly label = 'a'
  #count = 0
  next(): number {
    return ++this.#count
  }
}
const cyclic: unknown[] = []
cyclic.push(cyclic)

test.each([
  ['an object with private fields', new Secret(), 'the content of a Secret is hidden'],
  ['a weak map', new WeakMap(), 'the content of a WeakMap is hidden'],
  ['a promise', Promise.resolve(), 'the content of a Promise is hidden'],
  ['a function', () => {}, 'a function cannot be compared'],
  ['a value that contains itself', cyclic, 'contains itself'],
])('%s cannot be recorded', (_, one, message) => {
  expect(() => toRecordable({ inner: [one] })).toThrow(message)
})

test('primitive distinguishes different dates and maps, even if they did not pass through toRecordable', () => {
  expect(primitive([new Date(1), 1n])).not.toBe(primitive([new Date(2), 1n]))
  expect(primitive(new Map([[1, 1]]))).not.toBe(primitive(new Map([[2, 2]])))
})
