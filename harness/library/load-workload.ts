/** The built-in workloads, as parts of a user's own. */
import { listPlugInNames, loadPlugIn } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { formatDidYouMean } from '../base/suggestion.ts'
import type { WorkloadName } from '../plugin/names.ts'
import type { Workload } from '../plugin/workload.ts'

export type { WorkloadName }

/**
 * Loads a built-in workload by the name that `schism list` shows. To change it, copy it and replace members. As the
 * default export of a file, the result is a workload for `--workload ./FILE.ts`.
 * @throws UsageError for an unknown name
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { limit, loadWorkload, type Workload } from 'schism'
 *
 * const set = await loadWorkload('set')
 * const shortSet: Workload = {
 *   ...set,
 *   plan: (context) => {
 *     const plan = set.plan(context)
 *     return { ...plan, generator: limit(100, plan.generator) }
 *   },
 * }
 * assert.equal(shortSet.client, 'set')
 * ```
 */
export const loadWorkload = async (name: WorkloadName): Promise<Workload> => {
  const workload = await loadPlugIn('workloads', name)
  if (workload !== undefined) return workload
  const hint = formatDidYouMean(String(name), listPlugInNames('workloads'))
  throw new UsageError(`unknown workload ${JSON.stringify(name)}${hint}`)
}
