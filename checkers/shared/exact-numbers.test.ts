import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { compareNumbers, parseExactNumber } from './exact-numbers.ts'

const integers = fc.oneof(fc.bigInt(), fc.integer({ min: -20, max: 20 }).map(BigInt))
/** A number as histories record it: a string if a double cannot represent it, otherwise either a number or a string. */
const toRecorded = (number: bigint, asText: boolean): unknown =>
  asText || !Number.isSafeInteger(Number(number)) ? String(number) : Number(number)

test('integers compare numerically, whether they are numbers or strings', async () => {
  await fc.assert(
    fc.property(integers, integers, fc.boolean(), fc.boolean(), (a, b, first, second) => {
      const [one, other] = [toRecorded(a, first), toRecorded(b, second)]
      expect(parseExactNumber(one)! < parseExactNumber(other)!).toBe(a < b)
      expect(parseExactNumber(one) === parseExactNumber(other)).toBe(a === b)
      expect(Math.sign(compareNumbers(one, other))).toBe(a < b ? -1 : a > b ? 1 : 0)
    }),
  )
})

test('decimals compare numerically, and other strings lexicographically', () => {
  const ordered = ['-1e3', '-0.5', '0.0000000009', '0.000000001', 1e-7, '0.5', 1, '1.5', '2e1']
  ordered.forEach((one, at) => {
    ordered.forEach((other, place) => {
      expect(Math.sign(compareNumbers(one, other))).toBe(Math.sign(at - place))
    })
  })
  expect(compareNumbers('n10', 'n9')).toBe(-1)
  expect(compareNumbers(5, 'n9')).toBe(0)
  expect([parseExactNumber('n9'), parseExactNumber('1.5'), parseExactNumber(null)]).toEqual([
    undefined,
    undefined,
    undefined,
  ])
})
