import { describe, expect, test } from 'vitest'
import { describeViolationRate, wilsonInterval, withConfidenceInterval } from './violation-share.ts'

describe("Wilson's interval", () => {
  // Brown, Cai and DasGupta, "Interval Estimation for a Binomial Proportion" (2001), give the formula for these values.
  test.each([
    [5, 10, 0.2366, 0.7634],
    [1, 10, 0.0179, 0.4042],
    [0, 10, 0, 0.2775],
    [10, 10, 0.7225, 1],
    [0, 0, 0, 1],
  ])('for %d of %d runs matches the value computed by hand', (successes, runs, low, high) => {
    const [from, to] = wilsonInterval(successes, runs)
    expect(from).toBeCloseTo(low, 3)
    expect(to).toBeCloseTo(high, 3)
  })
})

test('a violation rate is printed with its confidence interval', () => {
  expect(describeViolationRate(withConfidenceInterval({ violations: 1, runs: 2 }))).toBe(
    'a violation in 1 of 2 runs (95 % confidence interval: 9 % to 91 %)',
  )
})
