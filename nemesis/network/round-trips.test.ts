import { describe, expect, test } from 'vitest'
import { isPlausibleCount, lossRate, medianRoundTripMs, percentOfRoundTripsAffected } from './round-trips.ts'

describe('round-trip statistics', () => {
  const echo = (...sequences: number[]) => ({
    link: { from: 'n1', to: 'n2' },
    sent: 4,
    replies: sequences.map((sequence) => ({ sequence, ms: sequence, atMs: 0 })),
  })
  test('the median and the loss rate are computed from the replies', () => {
    expect(medianRoundTripMs(echo(3, 1, 2))).toBe(2)
    expect(medianRoundTripMs(echo())).toBeNaN()
    expect(lossRate(echo(0, 1, 1))).toBe(0.5)
  })
  test('a count of affected packets is plausible only near its expected value, with more tolerance for bursts', () => {
    expect(isPlausibleCount(20, 100, 20)).toBe(true)
    expect(isPlausibleCount(60, 100, 20)).toBe(false)
    expect(isPlausibleCount(0, 400, 20)).toBe(false)
    expect(isPlausibleCount(60, 100, 20, 9)).toBe(true)
    expect(isPlausibleCount(100, 100, 100)).toBe(true)
    expect(isPlausibleCount(90, 100, 100)).toBe(false)
  })
  test('a 20 % packet fault affects 20 % of round trips in one direction, and 36 % in both', () => {
    expect(percentOfRoundTripsAffected(20, 1)).toBeCloseTo(20)
    expect(percentOfRoundTripsAffected(20, 2)).toBeCloseTo(36)
  })
})
