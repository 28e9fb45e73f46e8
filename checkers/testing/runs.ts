/** The seed and the size of random tests. */
import fc from 'fast-check'

/**
 * The seed of all random tests. `vitest.config.ts` derives it from the commit, so each commit tries new inputs and a failure
 * repeats. It is fast-check's default seed; a test with its own generator imports it.
 */
export const testSeed = Number(process.env.SCHISM_SEED ?? 1)

/** The seed for an assertion that some inputs would fail by bad luck, such as "a twentieth of the histories are violations". */
export const FIXED_SEED = 20261121

/** Returns the number of inputs for a random test: `usual`, unless `SCHISM_RUNS` asks for a longer search. */
export const propertyRuns = (usual: number): number => Number(process.env.SCHISM_RUNS ?? usual)

/**
 * Asserts a property on fixed inputs, and then on the new inputs of this commit. In between, `expectCoverage` checks that the
 * generator produces enough inputs of each kind. It sees only the fixed inputs, so it cannot fail by bad luck.
 */
export const assertWithCoverage = <Inputs>(
  property: fc.IProperty<Inputs>,
  { numRuns }: { readonly numRuns: number },
  expectCoverage: () => void,
): void => {
  fc.assert(property, { numRuns, seed: FIXED_SEED })
  expectCoverage()
  fc.assert(property, { numRuns, seed: testSeed })
}
