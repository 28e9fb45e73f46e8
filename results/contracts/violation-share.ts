/** The share of runs with a violation, with a confidence interval. */
import { z } from 'zod'
import type { ViolationCount } from '../sequential-test.ts'

export const violationRateSchema = z.object({
  violations: z.int().nonnegative(),
  runs: z.int().nonnegative().describe('number of runs with a verdict'),
  interval: z.tuple([z.number(), z.number()]).describe('95 % confidence interval of the share of violations'),
})
export type ViolationRate = z.infer<typeof violationRateSchema>

export const withConfidenceInterval = ({ violations, runs }: ViolationCount): ViolationRate => ({
  violations,
  runs,
  interval: wilsonInterval(violations, runs),
})

export const describeViolationRate = (
  { violations, runs, interval: [low, high] }: ViolationRate,
  what = 'a violation',
): string => `${what} in ${violations} of ${runs} runs (95 % confidence interval: ${percent(low)} to ${percent(high)})`

const percent = (share: number): string => `${Math.round(100 * share)} %`

/** The 0.975 quantile of the normal distribution. */
const Z = 1.959964

/**
 * The 95 % confidence interval of a proportion, by Wilson's score method (1927): all true rates from which the observed
 * share is at most `Z` standard errors away. Unlike the normal approximation, it also works for few runs and for a
 * share of 0 or 1. For example, 0 of 10 gives 0 to 0.28, and 5 of 10 gives 0.24 to 0.76.
 */
export const wilsonInterval = (successes: number, runs: number): [low: number, high: number] => {
  if (runs === 0) return [0, 1]
  const share = successes / runs
  const z2 = (Z * Z) / runs
  const middle = (share + z2 / 2) / (1 + z2)
  const half = (Z / (1 + z2)) * Math.sqrt((share * (1 - share)) / runs + z2 / (4 * runs))
  return [successes === 0 ? 0 : Math.max(0, middle - half), successes === runs ? 1 : Math.min(1, middle + half)]
}
