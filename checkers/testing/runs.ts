/** Controls how many random inputs and how many cases of a large matrix the tests try. */

/** The share of the full suite to run, above 0 and at most 1. A plain `npm test` sets it to 0.2, and CI to 1. */
export const share = Number(process.env.SCHISM_SHARE ?? 1)
if (!(share > 0 && share <= 1))
  throw new Error(
    `SCHISM_SHARE=${process.env.SCHISM_SHARE}: expected a number above 0 and at most 1`,
  )

/** The note on a test that is skipped because of `share`. */
export const NOT_IN_SAMPLE = 'not in the sample'

/** Scales the size of a random sample by `share`. */
export const sampleSize = (full: number): number => Math.ceil(full * share)

/** Returns the number of random inputs for a property test: `SCHISM_RUNS` if it is set, otherwise `usual` scaled by `share`. */
export const propertyRuns = (usual: number): number =>
  Number(process.env.SCHISM_RUNS ?? sampleSize(usual))

const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2

/**
 * Whether the case with this index belongs to the sample; case 0 always does. Multiples of the golden ratio spread evenly and
 * have no period, so the sample does not fall into a single column of a matrix, as every fifth case could.
 */
export const isInSample = (index: number, part = share): boolean =>
  (index * GOLDEN_RATIO) % 1 < part
