import { expect, test } from 'vitest'
import { countRunsNeeded, describeNotReproduced } from './sequential-test.ts'

/** Returns the fraction of all orderings of the runs in which every violation falls within the first `runs` runs. */
const countOrders = (violations: number, runs: number, more: number): number => {
  const orders = Array.from({ length: 2 ** (runs + more) }, (_, bits) => bits).filter(
    (bits) => bits.toString(2).replaceAll('0', '').length === violations,
  )
  return orders.filter((bits) => bits < 2 ** runs).length / orders.length
}

test('the number of clean runs needed is the smallest that is statistically significant', () => {
  for (let runs = 2; runs <= 5; runs++)
    for (let violations = 2; violations <= runs; violations++) {
      const needed = countRunsNeeded({ violations, runs }, 0.11)
      expect(countOrders(violations, runs, needed)).toBeLessThanOrEqual(0.11)
      expect(countOrders(violations, runs, needed - 1)).toBeGreaterThan(0.11)
    }
})

test('a failure rate that was measured over more runs needs fewer clean runs', () => {
  const needed = [1, 10, 1000].map((n) => countRunsNeeded({ violations: n, runs: 9 * n }))
  expect(needed).toEqual([891, 50, 40])
  expect(describeNotReproduced(50, { violations: 10, runs: 90 })).toBe('not seen in 50 runs where 1 in 9 used to fail')
  expect(countRunsNeeded({ violations: 0, runs: 100 })).toBe(Number.POSITIVE_INFINITY)
})
