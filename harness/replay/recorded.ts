/** Turns a stored run, a finding or a known bug into a specification, so that it can be executed again. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readStored } from '../../results/archive/stored.ts'
import { defined } from '../../results/defined.ts'
import { type KnownBug, specifyKnownBug } from '../../results/known-bug.ts'
import { readRun } from '../../results/read-run.ts'
import type { RunRecord, SystemSpec } from '../../results/run.ts'
import type { ClusterName } from '../../results/run-parameters.ts'
import { files } from '../../results/store.ts'
import { UsageError } from '../errors.ts'
import { planRun } from '../run/plan.ts'
import { findDifferences, type RunRequest, readFinding, specifyFinding } from '../run/request.ts'
import { chooseCluster, loadSystem, type ResolvedSystem } from '../user-systems/resolve.ts'
import type { FoundRun } from './find-run.ts'

/** What the user wants to be different. */
export interface Changes {
  readonly cluster?: ClusterName | undefined
  readonly systemVersion?: string | undefined
  readonly image?: string | undefined
  readonly promise?: string | undefined
  readonly options?: RunRequest['options']
  /** The file of the user's workload. It is loaded only if the user names it again. */
  readonly workloadFile?: string | undefined
  /** For a known bug: run the version without it. */
  readonly isControl?: boolean
}

export interface Recorded {
  readonly found: ResolvedSystem
  /** The run, planned again. */
  readonly run: RunRecord
  /** Where it was recorded. */
  readonly cluster: ClusterName
  /** Whether the user's changes make it another run than the recorded one. */
  readonly isChanged: boolean
  /** Absent for a known bug. */
  readonly folder?: string
  /** The type of the anomaly that it showed; absent if it had no violation. */
  readonly anomaly?: string
  /** What has changed in schism since a finding was saved, one line each. */
  readonly differences: readonly string[]
}

/** Loads the run and its system. @throws UsageError, StoreError */
export const loadRecorded = async (stored: FoundRun, changes: Changes = {}): Promise<Recorded> => {
  const { workloadFile, options = {}, isControl = false, cluster: asked, ...parameters } = changes
  if (isControl && !('knownBug' in stored))
    throw new UsageError('--control: only works with a known bug')
  const source =
    'knownBug' in stored ? readKnownBug(stored.knownBug, isControl) : readFolder(stored)
  const { system, userSystem, variables } = source.system
  if (source.system.workloadFile === undefined && workloadFile !== undefined)
    throw new UsageError(`--workload ${workloadFile}: the run has no workload of your own`)
  const found = await loadSystem({ system, ...defined({ userSystem, variables, workloadFile }) })
  const { workloadFile: _, expect: __, ...request } = source.specify(found)
  if (source.system.workloadFile !== undefined && workloadFile === undefined)
    throw new UsageError(
      `the run has a workload of your own: add --workload ${source.system.workloadFile}`,
    )
  const cluster = await chooseCluster(found, request.machine ? 'vm' : request.cluster, () => true)
  const run = planRun(
    {
      ...request,
      ...defined(parameters),
      ...found.spec,
      cluster: await chooseCluster(found, asked ?? cluster, () => true),
      options: { ...request.options, ...options },
    },
    found.catalog,
  )
  return {
    found,
    run,
    cluster,
    isChanged:
      run.cluster !== cluster || Object.keys({ ...defined(parameters), ...options }).length > 0,
    ...('folder' in stored && { folder: stored.folder }),
    ...defined({ anomaly: source.anomaly }),
    differences: source.findDifferences?.(found) ?? [],
  }
}

interface Source {
  readonly system: SystemSpec
  readonly anomaly: string | undefined
  specify(found: ResolvedSystem): RunRequest
  findDifferences?(found: ResolvedSystem): readonly string[]
}

const readKnownBug = (bug: KnownBug, isControl: boolean): Source => ({
  system: { system: bug.system },
  anomaly: bug.anomaly,
  specify: () => ({ ...specifyKnownBug(bug, isControl), cluster: 'docker', seed: 1 }),
})

const readFolder = ({ folder, planFile }: Extract<FoundRun, { folder: string }>): Source => {
  const run = existsSync(join(folder, files.run)) && !planFile ? readRun(folder) : undefined
  if (run !== undefined)
    return {
      system: run,
      anomaly: readStored(folder).verdict?.anomalies[0]?.type,
      specify: () => run,
    }
  const plan = planFile === undefined ? undefined : readFinding(planFile)
  if (plan === undefined)
    throw new UsageError(`${planFile ?? folder}: expected a run (${files.run}) or a finding`)
  // A finding does not keep the values of variables, but its run in the store does.
  const { variables } = readStored(folder).run ?? {}
  return {
    system: { ...plan, ...defined({ variables }) },
    anomaly: plan.violates.anomaly,
    specify: ({ catalog }) => ({ ...specifyFinding(plan, catalog), ...defined({ planFile }) }),
    findDifferences: ({ catalog }) => findDifferences(plan, catalog),
  }
}
