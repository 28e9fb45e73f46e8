/** The seed and the size of random tests. */
import * as fc from 'fast-check'

/**
 * Returns the seed of the running test file. `scripts/suite/seed.ts` derives it from the code beside that file, so
 * changed code meets new inputs, and a failure repeats. It is fast-check's default seed; a test with its own generator
 * calls this.
 */
export const readTestSeed = (): number => fc.readConfigureGlobal().seed ?? 1

/**
 * The seed for an assertion that some inputs would fail by bad luck, such as "a twentieth of the histories are
 * violations".
 */
export const FIXED_SEED = 20261121

/** Returns the number of inputs for a random test: `usual`, unless `SCHISM_RUNS` asks for a longer search. */
export const propertyRuns = (usual: number): number => Number(process.env.SCHISM_RUNS ?? usual)

/**
 * Asserts a property on fixed inputs, and then on the inputs of the file's seed. In between, `expectCoverage` checks
 * that the generator produces enough inputs of each kind. It sees only the fixed inputs, so it cannot fail by bad luck.
 */
export const assertWithCoverage = async <Inputs>(
  property: fc.Property<Inputs>,
  { numRuns }: { readonly numRuns: number },
  expectCoverage: () => void,
): Promise<void> => {
  await fc.assert(property, { numRuns, seed: FIXED_SEED })
  expectCoverage()
  await fc.assert(property, { numRuns, seed: readTestSeed() })
}
