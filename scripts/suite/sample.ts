/**
 * Runs before every test file, and decides which inputs and which tests are in the sample.
 *
 * With `SCHISM_SHARE` below 1, as in a plain `npm test`, only that share of the tests with the tag `matrix` runs, and no test
 * with the tag `slow`. The others are reported as skipped. `propertyRuns` scales the random inputs by the same share.
 */
import fc from 'fast-check'
import { beforeEach } from 'vitest'
import { isInSample, NOT_IN_SAMPLE, share } from '../../checkers/testing/runs.ts'

// A fixed seed makes the result depend on the code alone. `npm run nightly` sets SCHISM_RUNS and draws new inputs every time.
if (process.env.SCHISM_RUNS === undefined) fc.configureGlobal({ seed: 1 })

let matrixCases = 0

beforeEach(({ task, skip }) => {
  if (task.tags?.includes('slow')) skip(share < 1, NOT_IN_SAMPLE)
  if (task.tags?.includes('matrix')) skip(!isInSample(matrixCases++), NOT_IN_SAMPLE)
})
