/** Other runs of a hunt, from which the minimizer may get a shorter start than from the first violation. */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import type { Catalog } from '../../base/catalog.ts'
import { drawRun, type Hunt } from '../hunt/draw.ts'

const SMALLER = 3
/** Operations per second. */
const LOW_RATE = 30

/**
 * Generates an endless series of shorter runs with fewer operations, which are easier to understand. Two in three keep
 * the workload and one in three also keeps the options, because the anomaly may depend on them.
 */
export const generateSmallerRuns = function* (
  hunt: Hunt,
  { seed: from, workload, options }: RunRecord,
  catalog: Catalog,
): Generator<RunRecord, never> {
  const { quietTimeS = 0 } = hunt
  const timeLimitS = quietTimeS + Math.max(1, (hunt.timeLimitS - quietTimeS) / SMALLER)
  const similar = [{ workload }, { workload, options: { ...options, ...hunt.options } }, {}]
  // Another visit has other steps, and so other bugs.
  const visit = options.visit !== undefined && { options: { ...hunt.options, visit: options.visit } }
  for (let seed = from; ; seed = (seed + 1) % MAX_SEED) {
    const run = drawRun({ ...hunt, ...visit, ...similar[seed % 3], timeLimitS }, seed, catalog)
    yield { ...run, rate: LOW_RATE }
  }
}
