/**
 * Runs before every test file, and decides which inputs and which tests are in the sample.
 *
 * The suites are in `checkers/testing/runs.ts`. A test that a suite leaves out is reported as skipped.
 */
import fc from 'fast-check'
import { beforeEach } from 'vitest'
import { isInSample, NOT_IN_SAMPLE } from '../../checkers/testing/runs.ts'

// A fixed seed makes the result depend on the code alone. `npm run nightly` sets SCHISM_RUNS and draws new inputs every time.
if (process.env.SCHISM_RUNS === undefined) fc.configureGlobal({ seed: 1 })

let matrixCases = 0

beforeEach(({ task, skip }) => {
  if (task.tags?.includes('matrix')) skip(!isInSample(matrixCases++), NOT_IN_SAMPLE)
})
