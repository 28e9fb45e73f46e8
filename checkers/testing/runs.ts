/** Controls how many random inputs the property tests try. */

/**
 * Returns `SCHISM_RUNS` if it is set. Otherwise returns `usual`, scaled by `SCHISM_SHARE` (such as 0.2), which
 * `npm run check` sets in order to finish quickly.
 */
export const propertyRuns = (usual: number): number =>
  Number(process.env.SCHISM_RUNS ?? Math.ceil(usual * Number(process.env.SCHISM_SHARE ?? 1)))
