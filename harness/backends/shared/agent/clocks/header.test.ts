import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type ClockShift, decodeHeader, encodeHeader, noShift, noShifts, shiftTime } from './header.ts'
import { type ActiveSkew, buildHeader, noSkews, replaceSkew, type Skews, sumSkews } from './skews.ts'

const big = fc.bigInt({ min: -(2n ** 62n), max: 2n ** 62n })
const shift: fc.Arbitrary<ClockShift> = fc.record({
  t0: big,
  offset: big,
  rate: big,
  half: fc.bigInt({ min: 0n, max: 2n ** 62n }),
  amplitude: big,
})
const since = (s: number) => ({ wall: BigInt(s) * 1_000_000_000n, monotonic: BigInt(s) })
const set = (skew: ActiveSkew['skew'], s = 0, scope = {}): ActiveSkew => ({
  skew,
  scope,
  since: since(s),
})
/** How far the clock is ahead at second `s`, in ms. */
const ahead = (skews: Skews, s: number) => {
  const t = since(s).wall
  return Number(shiftTime(t, sumSkews(skews, 'wall')) - t) / 1e6
}

describe('a header', () => {
  test('decodes to the shifts in its active slot', async () => {
    await fc.assert(
      fc.property(fc.nat(1000), shift, shift, (counter, wall, monotonic) => {
        const shifts = { wall, monotonic }
        expect(decodeHeader(encodeHeader(counter, shifts, noShifts))).toEqual(shifts)
        expect(decodeHeader(encodeHeader(counter + 1, noShifts, shifts))).toEqual(noShifts)
      }),
    )
  })

  test('is updated in its inactive slot and its counter, while the active slot stays the same', () => {
    const [first, second] = [set({ kind: 'jump', ms: 1 }), set({ kind: 'jump', ms: 2 })]
    const before = replaceSkew(noSkews, 'jump', first)
    const after = replaceSkew(before, 'jump', second)
    const [a, b] = [buildHeader(before, 'x'), buildHeader(after, 'x')]
    const slot = (header: Buffer, n: number) => header.subarray(16 + 96 * n, 16 + 96 * (n + 1))
    expect(slot(b, 1)).toEqual(slot(a, 1))
    expect(slot(b, 0)).not.toEqual(slot(a, 0))
    expect([a[0], b[0]]).toEqual([1, 2])
  })
})

describe('the shifted time', () => {
  test('is never negative', () => {
    expect(shiftTime(5n, { ...noShift, offset: -10n })).toBe(0n)
  })

  test('is ahead by the sum of all skews, in any order', () => {
    const jump = set({ kind: 'jump', ms: 1000 }, 3)
    const drift = set({ kind: 'drift', ppm: 100_000 }, 10)
    const strobe = set({ kind: 'strobe', ms: 50, periodMs: 2000 }, 20)
    expect(ahead([jump], 100)).toBe(1000)
    expect(ahead([jump, drift], 10)).toBe(1000)
    expect(ahead([jump, drift], 20)).toBeCloseTo(2000, 3)
    for (const order of [
      [jump, drift, strobe],
      [strobe, drift, jump],
    ]) {
      expect(ahead(order, 20)).toBeCloseTo(2050, 3)
      expect(ahead(order, 22)).toBeCloseTo(2200, 3)
      expect(ahead(order, 24)).toBeCloseTo(2450, 3)
    }
  })

  test('applies only to the clocks and processes in the scope of the skew', () => {
    const skews = replaceSkew(noSkews, 'jump', set({ kind: 'jump', ms: 1 }, 0, { process: 'redis-server' }))
    expect(decodeHeader(buildHeader(skews, 'redis-server')).wall.offset).toBe(1_000_000n)
    expect(decodeHeader(buildHeader(skews, 'redis-server')).monotonic).toEqual(noShift)
    expect(decodeHeader(buildHeader(skews, 'sh')).wall).toEqual(noShift)
    const both = replaceSkew(noSkews, 'jump', set({ kind: 'jump', ms: 1 }, 0, { monotonic: true }))
    expect(decodeHeader(buildHeader(both, 'sh')).monotonic.offset).toBe(1_000_000n)
  })
})
