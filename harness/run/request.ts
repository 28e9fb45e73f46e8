/**
 * Combines the parameters of a run: first those of the user (command line or `schism.config.ts`), then those of a
 * replayed finding, then defaults.
 */

import { randomInt } from 'node:crypto'
import { describeDefault } from '../../checkers/core/options.ts'
import type { BackendName } from '../../results/contracts/backends.ts'
import { type FindingPlan, findingPlan, findingSpec } from '../../results/contracts/finding.ts'
import type { RunSpec } from '../../results/contracts/run.ts'
import { MAX_SEED, type RunParameters } from '../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { FileRules } from '../../results/regular-file.ts'
import type { RunRequirements, Target } from '../backends/backend.ts'
import { backends } from '../backends/index.ts'
import { type Catalog, requirePlugIn } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { normalizeSettle } from '../base/options.ts'
import { version } from '../base/version.ts'
import { isTest } from '../judge/own-plug-ins.ts'
import type { Workload } from '../plugin/workload.ts'
import { resolveFileNames } from './own-files.ts'
import { formatFirstIssue } from './schedule/check.ts'
import { readJson } from './schedule/read.ts'
import { type FaultChoice, formatFault, parseFaults } from './schedule/short-form.ts'
import { listExternalCode, listTextOptions, requireTrust } from './trust.ts'

/** Parameters that went through `parseParameters`, so that `faults` has only names of the catalog. */
export interface ParsedParameters extends Partial<RunParameters> {
  /** All faults that the user has asked for, if one of them has a place or a setting. */
  readonly shortForms?: readonly FaultChoice[] | undefined
}

/**
 * Parses the faults that a user has written, and replaces files by the names that they export. Each source of
 * parameters calls it once: the command line, an entry of a configuration, and a test file.
 * @throws UsageError
 */
export const parseParameters = (written: Partial<RunParameters>, catalog: Catalog): ParsedParameters => {
  const parameters = resolveFileNames(written, catalog)
  if (parameters.faults === undefined) return parameters
  return { ...parameters, ...toFaultParameters(parseFaults(parameters.faults, catalog.faults)) }
}

/** Sets both fields, so that these faults replace all of those with a lower priority. */
export const toFaultParameters = (choices: readonly FaultChoice[]): ParsedParameters => ({
  faults: [...new Set(choices.map(({ name }) => name))],
  shortForms: choices.some(({ parts }) => parts.length > 0) ? choices : undefined,
})

export const listFaultChoices = ({ faults = [], shortForms }: ParsedParameters): readonly FaultChoice[] =>
  shortForms ?? faults.map((name) => ({ name, parts: [] }))

/** The faults as the user would write them. */
export const formatFaults = (parameters: ParsedParameters): readonly string[] =>
  listFaultChoices(parameters).map(formatFault)

/** A run specification in which fields are optional if they have a default or can be derived from the seed. */
export interface RunRequest extends Partial<RunSpec>, Pick<ParsedParameters, 'shortForms'> {
  readonly system: string
  readonly seed: number
  readonly options: RunSpec['options']
  /** File with the schedule: a finding or the executed schedule of another run. */
  readonly planFile?: string
}

export interface RequestInput {
  readonly system: Target & { defaults?(given: ParsedParameters): ParsedParameters }
  readonly backend: BackendName
  /** Parameters from the user. */
  readonly parameters: ParsedParameters
  /** Seed if neither the user nor a finding sets one; absent: a random one. */
  readonly seed?: number
  readonly options: RunSpec['options']
  readonly planFile?: string | undefined
  /** Called with one line for each change since the finding was saved, such as a removed option. */
  readonly warn: (line: string) => void
}

/**
 * Merges the user's parameters with those of a replayed finding.
 * @throws UsageError if the plan is for another system, or if there is more than one schedule
 */
export const makeRequest = (input: RequestInput): RunRequest => {
  const { system, backend, parameters, options, planFile, warn, seed } = input
  const { spec, catalog } = system
  const schedule = findScheduleSource(planFile, parameters)
  const finding = planFile === undefined ? undefined : readFinding(planFile)
  if (finding !== undefined && finding.system !== spec.system)
    throw new UsageError(`${planFile}: made for the system ${finding.system}, not for ${spec.system}`)
  for (const line of finding === undefined ? [] : listChangesSinceFinding(finding, catalog))
    warn(`${planFile}: ${line}`)
  const { schedule: _, ...replayed } = finding ? findingToRequest(finding, catalog) : { schedule: [] }
  if (finding !== undefined) {
    // The system and the files of plug-ins always come from the user.
    const { image, workload, schedule } = finding
    const code = listExternalCode(omitUndefined({ image, workload, schedule }))
    requireTrust(planFile!, [...code, ...listTextOptions(finding, catalog, options)], parameters)
  }
  return {
    seed: seed ?? randomInt(MAX_SEED),
    ...backends[backend].defaults?.(system),
    ...system.defaults?.(parameters),
    ...(schedule !== undefined && toFaultParameters([])),
    ...replayed,
    ...parameters,
    ...spec,
    backend,
    options: { ...(finding && selectKnownOptions(finding, catalog)), ...options },
    ...omitUndefined({ planFile }),
  }
}

/** What the user's parameters demand of a backend, before the run is planned. */
export const deriveRunRequirements = (target: Target, { faults, nodes }: ParsedParameters): RunRequirements => ({
  target,
  ...omitUndefined({ faults, nodes }),
})

/**
 * Names the source of the schedule that the user chose: a plan, a template or a list of faults.
 * @throws UsageError for more than one
 */
export const findScheduleSource = (
  plan: string | undefined,
  { template, faults }: Partial<RunParameters>,
): string | undefined => {
  const [one, other] = Object.keys(omitUndefined({ plan, template, faults }))
  if (other === undefined) return one
  throw new UsageError(`${one} and ${other} cannot be combined: choose one`)
}

/**
 * Converts a finding to a run request, without the user's files that the finding names. The caller must still decide
 * whether to trust the remaining code: see `trust.ts`.
 */
export const findingToRequest = (plan: FindingPlan, catalog: Catalog): RunRequest => {
  const { userSystem: _, workloadFile: __, plugIns: ___, ...spec } = findingSpec.parse(plan)
  return { ...spec, options: selectKnownOptions(plan, catalog) }
}

/** Reads a finding; undefined if the file is another kind of plan. @throws UsageError naming the file and the field */
export const readFinding = (file: string, rules?: FileRules): FindingPlan | undefined => {
  const found = readJson(file, rules)
  if (typeof found !== 'object' || found === null || !('violates' in found)) return undefined
  const result = findingPlan.safeParse(found)
  if (!result.success) throw new UsageError(`${file}: ${formatFirstIssue(result.error)}`)
  return result.data
}

/**
 * Lists what has changed since the finding was saved, such as added or removed options. Returns one line per change.
 */
export const listChangesSinceFinding = (plan: FindingPlan, catalog: Catalog): readonly string[] => {
  const known = findOptions(plan, catalog)
  const options = normalizeSettle(plan.options, known)
  const gone = Object.keys(options).filter((name) => !Object.hasOwn(known, name))
  const fresh = Object.keys(known).filter((name) => !Object.hasOwn(options, name))
  return [
    ...(plan.schism === version
      ? []
      : [`found by schism ${plan.schism}; in version ${version} its seed may produce a different run`]),
    ...gone.map((name) => `option ${name}=${plan.options[name]} no longer exists: ignored`),
    ...fresh.map((name) => `option ${name} is new: using its default ${describeDefault(known[name]!)}`),
  ]
}

/** The options of a finding that still exist. */
const selectKnownOptions = (plan: FindingPlan, catalog: Catalog): RunSpec['options'] => {
  const known = findOptions(plan, catalog)
  const options = normalizeSettle(selectReplayedOptions(plan, catalog), known)
  return Object.fromEntries(Object.entries(options).filter(([name]) => Object.hasOwn(known, name)))
}

/** Whether a run of a test file has another `settle` time than the file. Only the user's option can cause that. */
export const overridesSettle = (workload: Workload, options: RunSpec['options']): boolean =>
  isTest(workload) && options.settle !== describeDefault(workload.options.settle!)

/** The options with which a run is repeated. A user who has changed `settle` in the test file expects it to count. */
export const selectReplayedOptions = (
  { workload, options, hasOwnSettle }: Pick<RunSpec, 'workload' | 'options' | 'hasOwnSettle'>,
  { workloads }: Catalog,
): RunSpec['options'] => {
  const { settle: _, ...others } = options
  return isTest(workloads.get(workload)) && !hasOwnSettle ? others : options
}

const findOptions = ({ system, workload }: FindingPlan, catalog: Catalog) => ({
  ...requirePlugIn('system', catalog.systems, system).options,
  ...requirePlugIn('workload', catalog.workloads, workload).options,
})
