/** Checks that depend on chance. Each declares how often its bug has shown, and gets its number of runs from that. */
import type { ViolationCount } from '../../results/sequential-test.ts'
import type { Outcome } from './part.ts'

/** The rate of a bug that has one measured run. */
export const ONE_OF_ONE: ViolationCount = { violations: 1, runs: 1 }

/** The probability that a check misses a bug that is there. A pass has some ninety such checks. */
const MISS_PROBABILITY = 0.001

/** Estimates the rate by Laplace's rule of succession: a bug that showed in 2 of 2 runs need not show in all. */
export const countRuns = ({ violations, runs }: ViolationCount): number =>
  Math.ceil(Math.log(MISS_PROBABILITY) / Math.log(1 - (violations + 1) / (runs + 2)))

/** Tries one seed after the other until `run` passes, or the rate allows no more. Also returns the last seed. */
export const runUntilShown = async (
  rate: ViolationCount,
  firstSeed: number,
  run: (seed: number) => Promise<Outcome>,
): Promise<Outcome & { readonly seed: number }> => {
  for (let nth = 1, seed = firstSeed; ; nth++, seed++) {
    const { passed, note } = await run(seed)
    if (passed) return { passed, seed, note: `shown in run ${nth}` }
    if (nth >= countRuns(rate)) return { passed, seed, note: `not shown in ${nth} runs; the last: ${note}` }
  }
}
