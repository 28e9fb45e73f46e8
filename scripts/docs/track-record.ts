/**
 * The generated part of docs/reference/reference-systems.md: every reference system with its claims, options and seeded
 * bugs, and how fast a hunt found each bug, from the records under corpus/findings/.
 */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describeDefault, describeValidValues } from '../../checkers/core/options.ts'
import type { Catalog } from '../../harness/base/catalog.ts'
import { collectDefaults } from '../../harness/base/define.ts'
import type { Claim, Promised, System } from '../../harness/plugin/system.ts'
import { type ContainersRecord, type FindingPlan, findingFiles, type HuntRecord } from '../../results/finding.ts'
import { formatTable } from './markdown.ts'

const root = join(import.meta.dirname, '../..')
const findings = join(root, 'corpus', 'findings')

/** For each reference system, the description of each seeded bug by its ID. */
type SeededBugs = ReadonlyMap<string, Readonly<Record<string, string>>>

const loadBugs = async ({ systems }: Catalog): Promise<SeededBugs> => {
  const names = [...systems].flatMap(([name, { options }]) => (options.bug ? [name] : []))
  const loaded = names.map(async (name) => {
    const file = join(root, 'systems', 'reference', name, 'bugs.ts')
    return [name, (await import(pathToFileURL(file).href)).bugs] as const
  })
  return new Map(await Promise.all(loaded))
}

/** The saved records of the hunt that found one seeded bug. */
interface BugFinding {
  readonly plan: FindingPlan
  readonly hunt: HuntRecord
  readonly containers: ContainersRecord | undefined
}

/** The number of runs in a hunt. This is all that is saved when a hunt misses a seeded bug. */
interface HuntCount {
  readonly runs: number
}

/** The results of hunting a reference system with no seeded bug enabled. */
interface CorrectBuild extends HuntCount {
  readonly violations: number
  readonly unknown: number
  readonly failed: number
}

const readRecord = <T>(...path: readonly string[]): T | undefined => {
  const file = join(findings, ...path)
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as T) : undefined
}

const readFinding = (system: string, bug: string): BugFinding | undefined => {
  const plan = readRecord<FindingPlan>(system, bug, findingFiles.plan)
  const hunt = readRecord<HuntRecord>(system, bug, findingFiles.hunt)
  const containers = readRecord<ContainersRecord>(system, bug, findingFiles.containers)
  return plan && hunt && { plan, hunt, containers }
}

/** Generates the overview table and one section per system for docs/reference/reference-systems.md. */
export const describeReferenceSystems = async (catalog: Catalog): Promise<string> => {
  const systems = await loadBugs(catalog)
  return [
    ...formatTable(
      ['paper', 'system', 'promise', 'bugs', 'read first'],
      await Promise.all(
        [...systems].map(async ([name, bugs]) => {
          const { reading } = await import(pathToFileURL(join(root, 'systems/reference', name, 'index.ts')).href)
          const system = catalog.systems.get(name)!
          const models = new Set(listClaims(system).map(({ model }) => model))
          return [
            reading.paper,
            `[\`${name}\`](#${name}): ${describeSystem(system)}`,
            [...models].join(', '),
            String(Object.keys(bugs).length),
            `[\`${reading.first}\`](../../systems/reference/${name}/${reading.first})`,
          ]
        }),
      ),
    ),
    '',
    summarize(systems),
    ...[...systems].flatMap(([name, bugs]) => describeReference(name, catalog.systems.get(name)!, bugs)),
  ].join('\n')
}

/** Returns a system's summary without the suffix "optional seeded bugs", which is true of every system on this page. */
const describeSystem = ({ summary }: System): string => summary.replace(/; optional seeded bugs$/, '')

const listClaims = (system: System): readonly Claim<Promised>[] =>
  Object.values(system.claims(collectDefaults(system.options)))

const summarize = (systems: SeededBugs): string => {
  const all = [...systems].flatMap(([name, bugs]) => Object.keys(bugs).map((bug) => readFinding(name, bug)))
  const found = all.flatMap((finding) => finding ?? [])
  const fast = found.filter(({ hunt }) => hunt.huntS <= 60).length
  const small = found.filter(({ hunt: { after } }) => after.operations <= 10 && after.episodes <= 3)
  return (
    `Hunts find ${found.length} of ${all.length} seeded bugs, ${fast} of them within 60 seconds. ` +
    `${small.length} minimized runs have at most 10 operations and 3 faults.`
  )
}

const describeReference = (name: string, system: System, bugs: Readonly<Record<string, string>>): readonly string[] => {
  const claims = listClaims(system)
  const models = (source: string): string =>
    [...new Set(claims.flatMap(({ model, says }) => (says === source ? [model] : [])))].join(', ')
  const sources = new Set(claims.map(({ says }) => says))
  const options = Object.entries(system.options)
    .filter(([option]) => option !== 'bug')
    .map(
      ([option, declared]) =>
        `- \`--option ${option}=\`: ${declared.summary}. Values: ${describeValidValues(declared)}. ` +
        `Default: \`${describeDefault(declared)}\`.`,
    )
  return [
    '',
    `### ${name}`,
    '',
    ...[...sources].map((source) => `- Claim: ${models(source)}; ${source}.`),
    `- \`--nodes\`: ${system.sizes.allowed.join(', ')}. Default: ${system.sizes.default}.`,
    ...options,
    ...describeCorrectBuild(name),
    '',
    ...formatTable(
      ['bug', 'description', 'anomaly', 'violates', 'found in', 'minimized run', 'in containers'],
      Object.entries(bugs).map(([bug, description]) => [`\`${bug}\``, description, ...describeFinding(name, bug)]),
    ),
  ]
}

const describeCorrectBuild = (name: string): readonly string[] => {
  const record = readRecord<CorrectBuild>(name, 'correct.json')
  if (record === undefined) return []
  const { runs, violations, unknown, failed } = record
  const others = [`${unknown} unknown`, `${failed} failed`].filter((text) => !text.startsWith('0 '))
  const rest = others.length === 0 ? '' : `, ${others.join(', ')}`
  return [`- Correct build: ${violations} violations in ${runs} simulated runs${rest}.`]
}

const describeFinding = (system: string, bug: string): readonly string[] => {
  const found = readFinding(system, bug)
  if (found === undefined) {
    const missed = readRecord<HuntCount>(system, bug, 'missed.json')
    return [missed ? `not found in ${missed.runs} runs` : 'not hunted', '', '', '', '']
  }
  const { plan, hunt, containers } = found
  const { operations, episodes } = hunt.after
  const faults = new Set(plan.schedule.episodes.map(({ fault }) => fault))
  return [
    plan.violates.anomaly,
    plan.violates.model,
    `${formatCount(hunt.runs, 'run')}, ${Math.ceil(hunt.huntS)} s`,
    [formatCount(operations, 'operation'), ...(episodes === 0 ? ['no fault'] : faults)].join(', '),
    containers === undefined ? '' : `${containers.violations} of ${containers.runs} runs`,
  ]
}

const formatCount = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
