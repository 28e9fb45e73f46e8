/** Turns a stored run, a finding or a known bug into a specification, so that it can be executed again. */

import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { readStoredRun } from '../../../results/archive/stored.ts'
import type { BackendName } from '../../../results/contracts/backends.ts'
import { type FindingPlan, findingFiles } from '../../../results/contracts/finding.ts'
import { buildKnownBugSpec, type KnownBug } from '../../../results/contracts/known-bug.ts'
import type { Machine } from '../../../results/contracts/machine.ts'
import type { RunRecord, SystemSpec } from '../../../results/contracts/run.ts'
import type { UserSystem } from '../../../results/contracts/user-system.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { readRun } from '../../../results/read-run.ts'
import { files } from '../../../results/store.ts'
import { chooseBackend, requireCompatibleBackend, toRunRequirements } from '../../backends/choose.ts'
import { UsageError } from '../../base/errors.ts'
import { looksLikeFile } from '../../judge/user-file.ts'
import { resolveWorkloadName } from '../../run/plan.ts'
import {
  findingToRequest,
  listChangesSinceFinding,
  type RunRequest,
  readFinding,
  selectReplayedOptions,
} from '../../run/request.ts'
import { type CodeSpec, hasTrustedVariables, listExternalCode, listTextOptions, requireTrust } from '../../run/trust.ts'
import { loadSystem, type ResolvedSystem } from '../../targets/resolve.ts'
import type { PlannedFinding } from '../guard/plan.ts'
import { planCalls, toPlannedFinding } from '../guard/plan.ts'
import type { FoundRun } from './find-run.ts'

/** Settings that the user overrides for the replay. */
export interface ReplayOverrides {
  readonly backend?: BackendName | undefined
  readonly systemVersion?: string | undefined
  readonly promise?: string | undefined
  readonly options?: RunRequest['options']
  /** For a known bug: run the version without it. */
  readonly isControl?: boolean
}

/** Code that the user names on the command line. It replaces the code named in the recorded run. */
export interface UserNamedCode {
  /**
   * The command line without the code arguments, for the message that asks the user to add them. Absent outside the
   * CLI.
   */
  readonly command?: string
  /**
   * Returns the user's system. It takes the run's workload, because a `--program` system is described together with its
   * workload.
   */
  readonly system?: (workload: string) => UserSystem
  readonly workload?: string
  readonly plugIns?: readonly string[]
  readonly image?: string
}

export interface RecordedRun {
  readonly found: ResolvedSystem
  /** The plan for the replay, with the user's overrides applied. */
  readonly run: RunRecord
  /** The backend on which the run was recorded. */
  readonly backend: BackendName
  /** Whether the user's overrides make this run differ from the recorded one. */
  readonly isChanged: boolean
  /** The folder of the recorded run. Absent for a known bug. */
  readonly folder?: string
  /** The type of the recorded run's anomaly; absent if that run had no violation. */
  readonly anomaly?: string
  /** What to look for if the run no longer shows that anomaly. Absent for a control. */
  readonly finding?: PlannedFinding
  /** The file, if the run is a finding in a file of its own. */
  readonly file?: string
  /** The file with the finding's fields, also if the finding is a folder. */
  readonly planFile?: string
  /**
   * The machine on which the run had its violation. It has no fields if that is unknown, and is absent for a control.
   */
  readonly machine?: Machine
  /** Differences from the recorded run, one per line, such as changes to schism since the finding was saved. */
  readonly differences: readonly string[]
}

/**
 * Loads the run and its system.
 * @throws UsageError, also if the run names code that the user has not trusted; StoreError
 */
export const loadRecordedRun = async (
  stored: FoundRun,
  changes: ReplayOverrides,
  named: UserNamedCode,
): Promise<RecordedRun> => {
  const { options = {}, isControl = false, backend: asked, ...parameters } = changes
  if (isControl && !('knownBug' in stored)) throw new UsageError('--control: only works with a known bug')
  if (isControl && 'knownBug' in stored && stored.knownBug.control === undefined)
    throw new UsageError(`--control: ${stored.name} has none, because no version or option avoids it`)
  const source = 'knownBug' in stored ? readKnownBug(stored.knownBug, isControl, asked) : readFolder(stored)
  requireTrust(
    source.place,
    listExternalCode({ ...source.code, ...omitUndefined({ backend: asked }) }),
    { ...named, backend: asked },
    named.command,
  )
  const chosen = chooseSystem(source.code, named)
  const found = await loadSystem(chosen)
  const { userSystem, variables, workloadFile, plugIns, expect, ...recorded } = source.specify(found)
  const request = {
    ...recorded,
    ...omitUndefined({ image: named.image, workload: chosen.workloadFile }),
  }
  // Check the options of the workload that will actually run, whatever name the recorded file gives it.
  const workload = request.workload && resolveWorkloadName(request.workload, found.catalog)
  const code = { ...source.code, ...found.spec, ...omitUndefined({ workload }) }
  const texts = listTextOptions(code, found.catalog, options)
  requireTrust(source.place, texts, {})
  // Early findings name no backend, and hosts imply theirs.
  const backend =
    (found.hosts ? undefined : request.backend) ??
    (await chooseBackend({ target: found }, { prefersSimulation: () => true }))
  const run = planCalls(
    {
      ...request,
      ...omitUndefined(parameters),
      ...found.spec,
      backend: asked ?? backend,
      options: { ...request.options, ...options },
    },
    found.catalog,
  )
  // The user may have named other images than the file does, so check the backend for the run that will take place.
  const backends = listExternalCode(run).filter(({ kind }) => kind === 'backend')
  requireTrust(source.place, backends, { backend: asked }, named.command)
  requireCompatibleBackend(toRunRequirements(run, found), run.backend)
  const { anomaly, plan } = source
  const episodes = run.faults.length > 0 ? run.schedule.episodes : (request.schedule?.episodes ?? [])
  const bare =
    anomaly === undefined || isControl ? undefined : { run, target: found, rule: { type: anomaly }, episodes }
  const file = plan && basename(source.place) !== findingFiles.plan ? source.place : undefined
  const isSettleNew = source.settle !== undefined && recorded.options.settle === undefined && !('settle' in options)
  const settleChanges =
    isSettleNew && run.options.settle !== undefined && run.options.settle !== source.settle
      ? [`settle is ${run.options.settle}, as in the test file; the recorded run had ${source.settle}`]
      : []
  return {
    found,
    run,
    ...omitUndefined({
      finding: plan ? toPlannedFinding(plan, run, found) : bare,
      file,
      planFile: plan && source.place,
    }),
    backend,
    isChanged:
      run.backend !== backend ||
      settleChanges.length > 0 ||
      !isDeepStrictEqual(listExternalCode(run), listExternalCode({ ...recorded, ...source.code })) ||
      Object.keys({ ...omitUndefined(parameters), ...options }).length > 0,
    ...('folder' in stored && { folder: stored.folder }),
    ...omitUndefined({ anomaly, machine: source.machine }),
    differences: [
      ...(source.findDifferences?.(found) ?? []),
      ...settleChanges,
      ...noteIgnoredVariables(source.code, chosen),
    ],
  }
}

/** Chooses the system and the plug-in files. Those that the user names override those of the run. @throws UsageError */
const chooseSystem = (code: Source['code'], named: UserNamedCode): SystemSpec => {
  const { system, workload = '' } = code
  if (named.workload !== undefined && named.workload !== workload && code.workloadFile === undefined)
    throw new UsageError(`--workload ${named.workload}: the run has no workload of your own`)
  if (code.workloadFile !== undefined && !looksLikeFile(named.workload ?? code.workloadFile))
    throw new UsageError(`--workload ${named.workload ?? code.workloadFile}: expected a file`)
  if (named.system !== undefined && !listExternalCode(code).some(({ kind }) => kind === 'system'))
    throw new UsageError(`the run tests ${system}, which comes with schism: expected no system of your own`)
  const userSystem = named.system?.(workload) ?? code.userSystem
  const workloadFile = code.workloadFile && (named.workload ?? code.workloadFile)
  const plugIns = named.plugIns?.slice() ?? code.plugIns
  const spec = { system, ...omitUndefined({ userSystem, workloadFile, plugIns }) }
  const withVariables = { ...spec, ...omitUndefined({ variables: code.variables }) }
  return hasTrustedVariables(withVariables) ? withVariables : spec
}

const noteIgnoredVariables = (recorded: SystemSpec, chosen: SystemSpec): readonly string[] => {
  const names = Object.keys(recorded.variables ?? {})
  if (names.length === 0 || chosen.variables !== undefined) return []
  const note = `its variables (${names.join(', ')}) are taken from your environment, not from the run`
  // A missing variable is not an error: the user's compose file may have a default, or an `.env` beside it.
  const missing = names.filter((name) => !(name in process.env)).join(', ')
  return [missing === '' ? note : `${note}; not set there: ${missing}`]
}

interface Source {
  /** The file or bug title to name in error messages. */
  readonly place: string
  /** The code that needs trust. A known bug has none, because it comes with schism. */
  readonly code: CodeSpec & SystemSpec
  readonly anomaly: string | undefined
  readonly plan?: FindingPlan
  readonly machine: Machine | undefined
  /** The option with which the run was recorded. */
  readonly settle?: string | undefined
  specify(found: ResolvedSystem): RunRequest
  findDifferences?(found: ResolvedSystem): readonly string[]
}

const readKnownBug = (bug: KnownBug, isControl: boolean, backend?: BackendName): Source => ({
  place: bug.title,
  code: { system: bug.system },
  anomaly: bug.anomaly,
  machine: isControl ? undefined : {},
  specify: () => ({ backend: 'docker', ...buildKnownBugSpec(bug, isControl, backend) }),
})

const readFolder = ({ folder, planFile }: Extract<FoundRun, { folder: string }>): Source => {
  const runFile = join(folder, files.run)
  const run = existsSync(runFile) && !planFile ? readRun(folder) : undefined
  if (run !== undefined)
    return {
      place: runFile,
      code: run,
      anomaly: readStoredRun(folder).verdict?.anomalies[0]?.type,
      machine: run.environment,
      // Treat run.json as a plan file, so that its calls are validated.
      specify: ({ catalog }) => ({ ...run, options: selectReplayedOptions(run, catalog), planFile: runFile }),
      settle: run.options.settle,
    }
  const plan = planFile === undefined ? undefined : readFinding(planFile, { followsLinks: false })
  if (plan === undefined) throw new UsageError(`${planFile ?? folder}: expected a run (${files.run}) or a finding`)
  // A finding omits the compose file's environment variables, so read them from the saved run, if this folder is one.
  const { variables, environment } = readStoredRun(folder).run ?? {}
  // The user may have given the system another name.
  const planFor = ({ spec }: ResolvedSystem) => ({ ...plan, system: spec.system })
  return {
    place: planFile!,
    code: { ...plan, ...omitUndefined({ variables }) },
    anomaly: plan.violates.anomaly,
    plan,
    settle: plan.options.settle,
    machine: environment ?? {},
    specify: (found) => ({
      ...findingToRequest(planFor(found), found.catalog),
      ...omitUndefined({ planFile }),
    }),
    findDifferences: (found) => listChangesSinceFinding(planFor(found), found.catalog),
  }
}
