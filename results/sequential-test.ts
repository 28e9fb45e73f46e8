/**
 * Decides whether an intermittent violation is gone.
 *
 * One run that shows it proves that it is not, so the test stops there. Otherwise the test stops as soon as there are
 * more clean runs than chance can explain. This is Wald's sequential test (1945) against the alternative "never", with
 * Fisher's exact test in place of the likelihood, because the earlier failure rate is only an estimate.
 *
 * Example: after 1 violation in 9 runs it takes 891 clean runs; after 10 in 90, only 50; after 1,000 in 9,000, only 40.
 */

export interface ViolationCount {
  readonly violations: number
  readonly runs: number
}

/** The maximum probability that a violation that is still present is declared gone. */
export const ERROR_RATE = 0.01

/**
 * The number of clean runs after which the violation counts as gone; infinite if it never occurred. If nothing has
 * changed, all orders of the runs are equally likely, so the probability that all violations fall among the earlier
 * runs is C(runs, violations) / C(runs + more, violations). Returns the smallest `more` that brings this down to
 * `errorRate`, in O(more).
 */
export const countRunsNeeded = ({ violations, runs }: ViolationCount, errorRate = ERROR_RATE): number => {
  if (violations === 0) return Number.POSITIVE_INFINITY
  let more = 0
  for (let chance = 1; chance > errorRate; more++) chance *= (runs - violations + more + 1) / (runs + more + 1)
  return more
}

/** Formats a violation rate as `1 in 9`, `2 in 3` or `all`. */
const describeRate = ({ violations, runs }: ViolationCount): string => {
  if (violations === runs) return 'all'
  return 2 * violations > runs ? `${violations} in ${runs}` : `1 in ${Math.round(runs / violations)}`
}

export const describeNotReproduced = (misses: number, before: ViolationCount): string =>
  `not seen in ${misses} runs where ${describeRate(before)} used to fail`
