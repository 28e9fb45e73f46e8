/**
 * Combines the parameters of a run: first those of the user (command line or `schism.config.ts`), then those of a
 * replayed finding, then defaults.
 */

import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import type { z } from 'zod'
import { describeDefault } from '../../checkers/options.ts'
import { type FindingPlan, findingFiles, findingPlan } from '../../results/finding.ts'
import type { MachinePlan } from '../../results/machine.ts'
import { type RunSpec, runSpec, withCurrentNames } from '../../results/run-spec.ts'
import type { Schedule } from '../../results/schedule.ts'
import { type Catalog, find } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import type { OptionTexts } from '../plugin/options.ts'
import { formatFirstIssue } from '../schedule/check.ts'
import { readJson } from '../schedule/read.ts'
import { version } from '../version.ts'

/** All parameters that determine a run, apart from the catalog. */
export interface TestRequest extends RunSpec {
  readonly system: string
  /** The system as written on the command line; absent: its name. */
  readonly words?: readonly string[]
  /** Environment variables that the system's compose file uses. */
  readonly variables?: Readonly<Record<string, string>>
  /** Options of the system and the workload. */
  readonly options: OptionTexts
  /** File with the schedule: a finding or the executed schedule of another run. */
  readonly planFile?: string
  readonly schedule?: Schedule
  readonly machine?: MachinePlan
}

/** A request in which parameters with defaults are optional. */
export type RunRequest = Omit<TestRequest, keyof RunSpec> & z.input<typeof runSpec>

export interface RequestInput {
  readonly system: Pick<TestRequest, 'words' | 'variables'> & {
    readonly name: string
    readonly catalog: Catalog
    readonly cluster?: { defaults?(given: Partial<RunSpec>): Partial<RunSpec> }
  }
  /** Parameters from the user. */
  readonly parameters: Partial<RunSpec>
  /** Seed if neither the user nor a finding sets one; absent: a random one. */
  readonly seed?: number
  readonly options: OptionTexts
  readonly planFile?: string | undefined
  /** Called with each difference between now and the time when the finding was saved, one line each. */
  readonly warn: (line: string) => void
}

/** The deterministic machine has one slow processor, and the host needs several seconds for each of its seconds. */
const MACHINE_DEFAULTS = { rate: 40, timeLimitS: 10 }

/** @throws UsageError if the plan is for another system, or if there is more than one schedule */
export const makeRequest = ({
  system,
  parameters,
  options,
  planFile,
  warn,
  seed,
}: RequestInput): TestRequest => {
  const { name, catalog, words, variables } = system
  const schedules = Object.entries({
    plan: planFile,
    template: parameters.template,
    faults: parameters.faults,
  })
  const [one, other] = schedules.flatMap(([key, value]) => (value === undefined ? [] : [key]))
  if (other !== undefined)
    throw new UsageError(`${one} and ${other} cannot be combined: choose one`)
  const finding = planFile === undefined ? undefined : readFinding(planFile)
  if (finding !== undefined && finding.system !== name)
    throw new UsageError(`${planFile}: made for the system ${finding.system}, not for ${name}`)
  for (const line of finding === undefined ? [] : findDifferences(finding, catalog))
    warn(`${planFile}: ${line}`)
  return {
    ...runSpec.parse({
      seed: seed ?? randomInt(2 ** 31 - 1),
      ...system.cluster?.defaults?.(parameters),
      ...(parameters.cluster === 'vm' && MACHINE_DEFAULTS),
      ...(one !== undefined && { faults: [] }),
      ...finding,
      ...(finding?.machine && { cluster: 'vm' }),
      ...parameters,
    }),
    ...(finding?.machine && { machine: finding.machine }),
    system: name,
    options: { ...(finding === undefined ? {} : selectKnownOptions(finding, catalog)), ...options },
    ...(words === undefined ? {} : { words }),
    ...(variables === undefined ? {} : { variables }),
    ...(planFile === undefined ? {} : { planFile }),
  }
}

/** The request that replays a stored finding. */
export const makeReplayRequest = (
  { folder, plan }: { readonly folder: string; readonly plan: FindingPlan },
  catalog: Catalog,
): TestRequest =>
  makeRequest({
    system: { name: plan.system, catalog },
    parameters: {},
    options: {},
    planFile: join(folder, findingFiles.plan),
    warn: () => {},
  })

/**
 * Reads a finding; undefined if the file is a plan of another kind. @throws UsageError naming the file and the place
 */
export const readFinding = (file: string): FindingPlan | undefined => {
  const found = readJson(file)
  if (typeof found !== 'object' || found === null || !('violates' in found)) return undefined
  const result = findingPlan.safeParse(withCurrentNames(found))
  if (!result.success) throw new UsageError(`${file}: ${formatFirstIssue(result.error)}`)
  return result.data
}

/** Differences between now and the time when the finding was saved, one line each. */
export const findDifferences = (plan: FindingPlan, catalog: Catalog): readonly string[] => {
  const known = findOptions(plan, catalog)
  const gone = Object.keys(plan.options).filter((name) => !Object.hasOwn(known, name))
  const fresh = Object.keys(known).filter((name) => !Object.hasOwn(plan.options, name))
  return [
    ...(plan.schism === version
      ? []
      : [
          `found by schism ${plan.schism}; in version ${version} its seed may produce a different run`,
        ]),
    ...gone.map((name) => `option ${name}=${plan.options[name]} no longer exists: ignored`),
    ...fresh.map(
      (name) => `option ${name} is new: using its default ${describeDefault(known[name]!)}`,
    ),
  ]
}

/** The options of a finding that still exist. */
export const selectKnownOptions = (plan: FindingPlan, catalog: Catalog): OptionTexts => {
  const known = findOptions(plan, catalog)
  return Object.fromEntries(
    Object.entries(plan.options).filter(([name]) => Object.hasOwn(known, name)),
  )
}

const findOptions = ({ system, workload }: FindingPlan, catalog: Catalog) => ({
  ...find('system', catalog.systems, system).options,
  ...find('workload', catalog.workloads, workload).options,
})
