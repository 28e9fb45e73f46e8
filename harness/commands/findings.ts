/** Reads the known findings of a system, for hunts and replays. */
import { dirname, join, resolve } from 'node:path'
import { quote } from '../../results/command-line.ts'
import { DEFAULT_FINDINGS, listFindings, locatePlan } from '../../results/contracts/finding.ts'
import type { SystemSpec } from '../../results/contracts/run.ts'
import { findSystemFile } from '../../results/contracts/system-kinds.ts'
import { omitUndefined } from '../../results/defined.ts'
import { relativePath } from '../../results/platform.ts'
import { findingToRequest, readFinding } from '../run/request.ts'
import { listExternalCode, listTextOptions, requireTrust } from '../run/trust.ts'
import type { FindingCheck } from '../search/guard/check.ts'
import type { PlannedFinding } from '../search/guard/plan.ts'
import { planCalls, toPlannedFinding } from '../search/guard/plan.ts'
import type { Hunt } from '../search/hunt/draw.ts'
import type { ResolvedSystem } from '../targets/resolve.ts'

/** The folder beside the test file, or else in the working folder. */
export const locateDefaultFindings = ({ userSystem }: SystemSpec): string =>
  join(dirname(findSystemFile(userSystem) ?? '.'), DEFAULT_FINDINGS)

/**
 * Plans the findings of this system that are marked as known. The code that they run is that of `present`.
 * @throws UsageError if a finding is damaged, or names other code
 */
export const loadKnownFindings = (
  folders: readonly string[],
  present: Pick<Hunt, 'backend' | 'options' | 'systemVersion' | 'image'>,
  target: ResolvedSystem,
): readonly (PlannedFinding & { readonly path: string })[] => {
  const { spec, catalog } = target
  const { backend, systemVersion, image } = present
  const paths = [...new Set(folders.flatMap((folder) => listFindings(resolve(folder))))]
  return paths.flatMap((path) => {
    const plan = readFinding(locatePlan(path), { followsLinks: false })
    if (plan?.known === undefined || plan.system !== spec.system) return []
    const { systemVersion: _, image: __, ...stored } = findingToRequest(plan, catalog)
    const options = { ...stored.options, ...present.options }
    // Another choice is another build, whose violation of the same rule may have any cause.
    const choices = Object.entries(target.system.options).filter(([, one]) => one.type === 'choice' && !one.drawn)
    if (choices.some(([name]) => options[name] !== (stored.options?.[name] ?? options[name]))) return []
    const request = { ...stored, ...spec, backend, options, ...omitUndefined({ systemVersion, image }) }
    const code = listExternalCode({ workload: plan.workload, schedule: plan.schedule })
    requireTrust(path, [...code, ...listTextOptions(request, catalog, present.options)], {})
    return [{ ...toPlannedFinding(plan, planCalls(request, catalog), target), path }]
  })
}

/** Returns the line that says how to replace a finding by the run that shows its bug now, if there is such a run. */
export const adviseUpdate = (
  { state, result: { folder } }: FindingCheck,
  file: string | undefined,
): readonly string[] => {
  if (state !== 'moved' || folder === undefined || !file?.endsWith('.json')) return []
  return [
    `to update the finding: npx schism shrink ${quote(relativePath(process.cwd(), folder))} --keep ${quote(file)}`,
  ]
}

/** Returns the lines that say what to do if a check has neither seen the bug nor evidence that it is gone. */
export const adviseOnEvidence = (
  { lacksEvidence }: FindingCheck,
  { measured }: PlannedFinding,
  file: string | undefined,
): readonly string[] => {
  if (!lacksEvidence) return []
  if (file === undefined)
    return [
      'to check a fix, first save a finding on the code that has the bug: npx schism shrink RUN --keep findings',
      'to repeat only this run, add --runs 1',
    ]
  const measuring = `to measure it, run on the code that has the bug: npx schism shrink ${quote(file)} --keep ${quote(file)}`
  return [
    `to accept that, add this line to ${file}: "acceptNotSeen": "REASON",`,
    ...(measured === undefined ? [measuring] : []),
  ]
}
