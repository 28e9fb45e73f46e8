/**
 * Gives the tests on random inputs a fixed seed, so that the result of `npm test` depends on the code alone. With `SCHISM_RUNS`,
 * as in `npm run nightly`, they get new random inputs every time.
 */
import fc from 'fast-check'

if (process.env.SCHISM_RUNS === undefined) fc.configureGlobal({ seed: 1 })
