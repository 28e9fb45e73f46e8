/** Runs before every test file, and gives fast-check the seed of this test run. */
import fc from 'fast-check'
import { testSeed } from '../../checkers/testing/runs.ts'

fc.configureGlobal({ seed: testSeed })
