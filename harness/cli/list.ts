/**
 * `schism list`: lists all systems, workloads, faults, templates, checkers and models, and what this machine cannot
 * run.
 */

import chalk from 'chalk'
import { describeDefault, describeValidValues, type OptionDeclarations } from '../../checkers/core/options.ts'
import { omitUndefined } from '../../results/defined.ts'
import { type Conclusion, VALID } from '../../results/outcome.ts'
import { backends, findObstacle } from '../backends/index.ts'
import { openEngine } from '../backends/shared/engine/engine.ts'
import { findArchitecture, listMissingVersions } from '../backends/shared/engine/processor.ts'
import { listSystemVersions } from '../backends/shared/versions.ts'
import { type Catalog, loadCatalog, loadFaultGroups } from '../base/catalog.ts'
import type { System } from '../plugin/system.ts'
import { listWorkloadsWithClient } from '../run/choose-workload.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'

const positional = {
  kind: {
    type: 'choice',
    choices: ['systems', 'workloads', 'clients', 'faults', 'templates', 'checkers', 'models'],
    summary: 'list only these',
  },
} as const

export const listCommand = defineCommand({
  positional,
  examples: [
    ['list faults', 'only the faults'],
    ['list --json', 'for programs'],
  ],
  run: list,
})

interface Entry {
  readonly name: string
  readonly summary: string
  /** The heading under which a fault is listed. */
  readonly group?: string
  readonly kinds?: readonly { readonly name: string; readonly summary: string }[]
  readonly workloads?: readonly string[]
  readonly versions?: readonly string[]
  /** The versions without an image for the engine's processor. */
  readonly unavailableVersions?: readonly string[]
  /** Why this machine cannot run the plug-in; absent if it can. */
  readonly unavailable?: string
  readonly options?: OptionDeclarations
  readonly parameters?: OptionDeclarations
}

async function list(args: Arguments<typeof positional>): Promise<readonly Conclusion[]> {
  const catalog = await loadCatalog()
  const reason = await findObstacle(backends.docker, { hasServers: true })
  const processor = reason === undefined ? await findArchitecture(openEngine()) : undefined
  const all = Object.entries(await describeCatalog(catalog, reason, processor))
  const contents = Object.fromEntries(all.filter(([kind]) => kind.toLowerCase().endsWith(args.kind ?? '')))
  if (args.json) printJson(contents)
  else for (const [kind, entries] of Object.entries(contents)) print(kind, entries)
  return [VALID]
}

/**
 * Lists the catalog's plug-ins for `schism list`.
 * @param reason why containers cannot run on this machine, if they cannot
 * @param processor the CPU architecture of the container engine
 */
export const describeCatalog = async (catalog: Catalog, reason: string | undefined, processor?: string) => {
  const unavailable = reason === undefined ? {} : { unavailable: reason }
  return {
    systems: entriesOf(catalog.systems, (system) => ({
      version: system.version,
      versions: listSystemVersions(system),
      nodes: system.sizes,
      workloads: listWorkloadsWithClient(system, catalog),
      options: system.options,
      ...describeMissing(system, processor),
      ...unavailable,
    })),
    clients: [...catalog.protocols].map(([name, { summary, argument, clients, options = {} }]) => ({
      name: argument?.required === true ? `${name}:${argument.name}` : name,
      summary,
      workloads: listWorkloadsWithClient({ clients }, catalog),
      options,
    })),
    workloads: entriesOf(catalog.workloads, ({ client, options }) => ({ client, options })),
    programWorkloads: entriesOf(catalog.programWorkloads, ({ options }) => ({ options })),
    faults: (await loadFaultGroups()).map(({ name, group, fault }) => ({
      name,
      summary: fault.summary,
      group,
      ...('kinds' in fault && {
        kinds: entriesOf(new Map(Object.entries(fault.kinds)), () => ({})),
      }),
    })),
    templates: entriesOf(catalog.templates, ({ source, parameters }) => ({ source, parameters })),
    checkers: entriesOf(catalog.checkers, (checker) => omitUndefined({ options: checker.configurable?.options })),
    models: entriesOf(catalog.models, () => ({})),
  }
}

const describeMissing = (system: System, processor: string | undefined) => {
  const versions = processor === undefined ? [] : listMissingVersions(system, processor)
  if (versions.length === 0) return {}
  if (versions.length < listSystemVersions(system).length) return { unavailableVersions: versions }
  return { unavailable: `no image for ${processor}, the engine's processor` }
}

const entriesOf = <P extends { readonly summary: string }, More extends object>(
  plugIns: ReadonlyMap<string, P>,
  describe: (plugIn: P) => More,
) => [...plugIns].map(([name, plugIn]) => ({ name, summary: plugIn.summary, ...describe(plugIn) }))

const describeOptions = (prefix: string, options: OptionDeclarations = {}): readonly string[] =>
  Object.entries(options).map(([name, option]) => {
    const usual = `default: ${describeDefault(option)}`
    return option.type === 'choice'
      ? `${prefix}${name}=${option.choices.join('|')} (${usual}): ${option.summary}`
      : `${prefix}${name}=… (${usual}): ${option.summary}; ${describeValidValues(option)}`
  })

const describeDetails = (entry: Entry): readonly string[] => {
  const { name, kinds = [], versions = [], unavailableVersions: missing, unavailable } = entry
  const details = [
    ...kinds.map((kind) => `${name}:${kind.name}  ${kind.summary}`),
    ...(entry.workloads ? [`--workload ${entry.workloads.join('|')}`] : []),
    ...(versions.length > 1 ? [`--version ${versions.join('|')}`] : []),
    ...describeOptions('--option ', entry.options),
    ...describeOptions('', entry.parameters),
  ]
  const warnings = [
    ...(missing ? [`no image for the engine's processor: ${missing.join(', ')}`] : []),
    ...(unavailable ? [`not available: ${unavailable}`] : []),
  ]
  return [...details.map((line) => chalk.dim(line)), ...warnings.map((line) => chalk.yellow(line))]
}

const print = (kind: string, entries: readonly Entry[]): void => {
  const heading = kind === 'programWorkloads' ? 'workloads for --program' : kind
  const width = Math.max(...entries.map(({ name }) => name.length))
  for (const group of new Set(entries.map((entry) => entry.group))) {
    console.log(chalk.bold(group === undefined ? heading : `${heading}: ${group}`))
    for (const entry of entries.filter((one) => one.group === group)) {
      console.log(`  ${chalk.cyan(entry.name.padEnd(width))}  ${entry.summary}`)
      for (const line of describeDetails(entry)) console.log(`  ${' '.repeat(width)}    ${line}`)
    }
    console.log()
  }
}
