/** `schism list`: lists the plug-ins and what this machine cannot run; on request also rules and bugs. */

import chalk from 'chalk'
import { excuses } from '../../checkers/core/excuses.ts'
import { describeDefault, describeValidValues, type OptionDeclarations } from '../../checkers/core/options.ts'
import { type ConsistencyModel, consistencyModels, implies } from '../../checkers/shared/promises.ts'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { omitUndefined } from '../../results/defined.ts'
import { backends, findObstacle } from '../backends/index.ts'
import { openEngine } from '../backends/shared/engine/engine.ts'
import { findArchitecture, listMissingVersions } from '../backends/shared/engine/processor.ts'
import { listSystemVersions } from '../backends/shared/versions.ts'
import { type Catalog, loadCatalog, loadFaultGroups } from '../base/catalog.ts'
import { collectDefaults } from '../base/define.ts'
import { listRules } from '../judge/list-rules.ts'
import { canJudge } from '../judge/promise.ts'
import type { System } from '../plugin/system.ts'
import { listWorkloadsWithClient } from '../run/choose-workload.ts'
import { listKnownBugs } from '../search/replay/find-run.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'

const describePromise = (name: ConsistencyModel): string => {
  const weaker = consistencyModels.filter((one) => one !== name && implies(name, one))
  const same = weaker.filter((one) => implies(one, name))
  const below = weaker.filter((one) => !same.includes(one))
  const next = below.filter((one) => below.every((other) => implies(one, other) || !implies(other, one)))
  const parts = [
    ...(name === 'bounded-staleness' ? ['BOUND is a time such as 500ms, or a number such as 3-versions'] : []),
    ...same.map((one) => `the same as ${one}`),
    `implies ${next.join(', ') || 'nothing'}`,
  ]
  return parts.join('; ')
}

/** These lists are long, so `schism list` prints one only if the user names it. */
const longLists = {
  rules: (catalog: Catalog) => ({
    rules: listRules(catalog).map(({ rule, users }) => ({
      name: rule.name,
      summary: rule.says,
      group: [...users].join(', '),
      isMain: rule.isMain === true,
      situation: rule.situation.text,
      source: rule.source,
    })),
  }),
  promises: ({ workloads }: Catalog) => ({
    promises: consistencyModels.map((name) => ({
      name: name === 'bounded-staleness' ? `${name}:BOUND` : name,
      summary: describePromise(name),
      workloads: [...workloads].flatMap(([workload, one]) => (one.promises && canJudge(one, name) ? [workload] : [])),
    })),
  }),
  excuses: () => ({
    excuses: Object.entries(excuses).map(([name, { says, needs }]) => ({ name, summary: says, needs })),
  }),
  'known-bugs': () => ({
    knownBugs: [...listKnownBugs()].map(([name, bug]) => ({ name, summary: bug.title, group: bug.system })),
  }),
  'seeded-bugs': ({ systems }: Catalog) => ({
    seededBugs: [...systems].flatMap(([group, { seededBugs = {} }]) =>
      Object.entries(seededBugs).map(([name, summary]) => ({ name, summary, group })),
    ),
  }),
}

const plugInKinds = ['systems', 'workloads', 'clients', 'faults', 'templates', 'checkers', 'models'] as const

const positional = {
  kind: {
    type: 'choice',
    choices: [...plugInKinds, 'promises', 'rules', 'excuses', 'known-bugs', 'seeded-bugs'],
    summary: `list only ${plugInKinds.join(', ')}, ${Object.keys(longLists).join(', ')}`,
  },
} as const

export const listCommand = defineCommand({
  positional,
  examples: [
    ['list faults', 'only the faults'],
    ['list promises', 'the values of --promise, and the workloads that judge each'],
    ['list rules', 'the rules that each workload checks'],
    ['list excuses', 'each way in which something may pass, and the evidence that it needs'],
    ['list known-bugs', 'published bugs that "schism replay NAME" reproduces'],
    ['list seeded-bugs', 'bugs that --option bug=ID builds into a reference system'],
    ['list --json', 'for programs'],
  ],
  run: list,
})

interface Entry {
  readonly name: string
  readonly summary: string
  /** The heading under which the entry is listed. */
  readonly group?: string
  readonly kinds?: readonly { readonly name: string; readonly summary: string }[]
  readonly workloads?: readonly string[]
  /** The promise of each workload with the system's default options. */
  readonly promises?: Readonly<Record<string, string>>
  /** The levels that a workload can check, from strong to weak. */
  readonly levels?: readonly string[]
  readonly nodes?: System['sizes']
  readonly versions?: readonly string[]
  /** The versions without an image for the engine's processor. */
  readonly unavailableVersions?: readonly string[]
  /** Why this machine cannot run the plug-in; absent if it can. */
  readonly unavailable?: string
  readonly options?: OptionDeclarations
  readonly parameters?: OptionDeclarations
  readonly isMain?: boolean
  /** The situation that tests a rule. */
  readonly situation?: string
  readonly source?: string
  /** The evidence that an excuse needs. */
  readonly needs?: string
}

async function list({ kind, json }: Arguments<typeof positional>): Promise<readonly Conclusion[]> {
  const catalog = await loadCatalog()
  const [, longList] = Object.entries(longLists).find(([name]) => name === kind) ?? []
  const contents = longList?.(catalog) ?? (await listPlugIns(catalog, kind))
  if (json) printJson(contents)
  else for (const [name, entries] of Object.entries(contents)) print(name, entries)
  return [VALID]
}

const listPlugIns = async (catalog: Catalog, wanted = ''): Promise<Readonly<Record<string, readonly Entry[]>>> => {
  const reason = await findObstacle(backends.docker, { hasServers: true })
  const processor = reason === undefined ? await findArchitecture(openEngine()) : undefined
  const all = Object.entries(await describeCatalog(catalog, reason, processor))
  return Object.fromEntries(all.filter(([kind]) => kind.toLowerCase().endsWith(wanted)))
}

/**
 * Lists the catalog's plug-ins for `schism list`.
 * @param reason why containers cannot run on this machine, if they cannot
 * @param processor the CPU architecture of the container engine
 */
const describeCatalog = async (catalog: Catalog, reason: string | undefined, processor?: string) => {
  const unavailable = reason === undefined ? {} : { unavailable: reason }
  return {
    systems: entriesOf(catalog.systems, (system) => ({
      version: system.version,
      versions: listSystemVersions(system),
      nodes: system.sizes,
      workloads: listWorkloadsWithClient(system, catalog),
      promises: listPromises(system, catalog),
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
    workloads: entriesOf(catalog.workloads, ({ client, options, promises = {} }) => ({
      client,
      levels: Object.keys(promises),
      options,
    })),
    programWorkloads: entriesOf(catalog.programWorkloads, ({ options, promises = {} }) => ({
      levels: Object.keys(promises),
      options,
    })),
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

const listPromises = (system: System, catalog: Catalog): Readonly<Record<string, string>> => {
  const claims = system.claims(collectDefaults(system.options))
  return Object.fromEntries(
    listWorkloadsWithClient(system, catalog).flatMap((name) => {
      const claim = claims[catalog.workloads.get(name)!.client]
      return claim === undefined ? [] : [[name, claim.model]]
    }),
  )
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

const describePromises = (promises: Readonly<Record<string, string>> = {}): readonly string[] =>
  [...new Set(Object.values(promises))].map((promise) => {
    const workloads = Object.keys(promises).filter((name) => promises[name] === promise)
    return `promise with default options: ${promise} (${workloads.join(', ')})`
  })

const describeDetails = (entry: Entry): readonly string[] => {
  const { name, kinds = [], levels = [], nodes, versions = [], unavailableVersions: missing, unavailable } = entry
  const details = [
    ...kinds.map((kind) => `${name}:${kind.name}  ${kind.summary}`),
    ...(entry.workloads ? [`--workload ${entry.workloads.join('|')}`] : []),
    ...describePromises(entry.promises),
    ...(levels.length > 0 ? [`checks: ${levels.join(', ')}`] : []),
    ...(entry.situation ? [`${entry.isMain ? 'main rule, ' : ''}tested by: ${entry.situation}`] : []),
    ...(entry.needs ? [`needs: ${entry.needs}`] : []),
    ...(entry.source ? [`source: ${entry.source}`] : []),
    ...(nodes ? [`--nodes ${nodes.allowed.join('|')} (default: ${nodes.default})`] : []),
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

const headings: Readonly<Record<string, string>> = {
  programWorkloads: 'workloads for --program',
  knownBugs: 'known bugs',
  seededBugs: 'seeded bugs',
}

const print = (kind: string, entries: readonly Entry[]): void => {
  const heading = headings[kind] ?? kind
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
