/** The seed and the size of random tests. */

/**
 * The seed of all random tests. `vitest.config.ts` derives it from the commit, so each commit tries new inputs and a failure
 * repeats. It is fast-check's default seed; a test with its own generator imports it. No test may fail by bad luck: an
 * assertion such as "some input was a violation" needs a wide margin, or a fixed seed.
 */
export const testSeed = Number(process.env.SCHISM_SEED ?? 1)

/** Returns the number of inputs for a random test: `usual`, unless `SCHISM_RUNS` asks for a longer search. */
export const propertyRuns = (usual: number): number => Number(process.env.SCHISM_RUNS ?? usual)
