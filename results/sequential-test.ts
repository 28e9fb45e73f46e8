/**
 * Decides whether a violation that shows only in some runs is gone. One run that shows it proves that it is not, so the test
 * stops there. Otherwise it stops after the fewest runs without it that chance cannot explain. This is Wald's sequential test
 * (1945) against the alternative "never", with Fisher's exact test in the place of the likelihood, because the earlier rate is
 * only an estimate: 1 of 9 runs says less than 100 of 900.
 */

export interface Share {
  readonly violations: number
  readonly runs: number
}

/** A violation that is still there counts as gone in at most so many tests. */
export const ERROR_RATE = 0.01

/**
 * The number of runs without the violation after which it counts as gone; infinite if it never showed. If nothing has changed,
 * all orders of the runs are equally likely. So the chance that all violations come first is C(runs, violations) /
 * C(runs + more, violations).
 */
export const countRunsNeeded = ({ violations, runs }: Share, errorRate = ERROR_RATE): number => {
  if (violations === 0) return Number.POSITIVE_INFINITY
  let more = 0
  for (let chance = 1; chance > errorRate; more++)
    chance *= (runs - violations + more + 1) / (runs + more + 1)
  return more
}

/** Such as `1 in 9`, `2 in 3` or `all`. */
const describeRate = ({ violations, runs }: Share): string => {
  if (violations === runs) return 'all'
  return 2 * violations > runs
    ? `${violations} in ${runs}`
    : `1 in ${Math.round(runs / violations)}`
}

export const describeAbsence = (misses: number, before: Share): string =>
  `not seen in ${misses} runs where ${describeRate(before)} used to fail`
