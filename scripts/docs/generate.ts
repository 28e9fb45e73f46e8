/**
 * `npx tsx scripts/docs/generate.ts`: generates pages and tables in docs/, and a few source files, from the catalog,
 * the findings, the commands and the schemas, so that they cannot go stale.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import {
  describeDefault,
  describeValidValues,
  type OptionDeclaration,
  type OptionDeclarations,
} from '../../checkers/core/options.ts'
import { type Catalog, findPlugInFile, listKinds, loadCatalog, loadFaultGroups } from '../../harness/base/catalog.ts'
import { listWorkloadsWithClient } from '../../harness/run/choose-workload.ts'
import { parameterNames, runParameters, toConfigName, toOptionName } from '../../results/run-parameters.ts'
import { describeLastRun } from '../acceptance/describe.ts'
import { listParts } from '../acceptance/parts.ts'
import { describeDifferences } from './differences.ts'
import { generatePlanTypes } from './fault-plans.ts'
import { describeHuntScores } from './hunt-scores.ts'
import { describeHuntedProjects } from './hunted-projects.ts'
import { generateCommandsPage, generateJsonPage } from './json-docs.ts'
import { describeKnownBugs } from './known-bugs.ts'
import { formatTable } from './markdown.ts'
import { describePromises } from './promise-table.ts'
import { describeRules } from './rules.ts'
import { describeReferenceSystems } from './track-record.ts'

const folder = join(import.meta.dirname, '../..', 'docs')

const describePlugIns = async (catalog: Catalog): Promise<string> => {
  const dates = new Map((await listParts()).map((part) => [part.name, describeLastRun(part)]))
  const fold = (kind: string, plugins: ReadonlyMap<string, { summary: string }>): string[] => [
    `<details><summary>${plugins.size} ${kind}</summary>`,
    '',
    ...formatTable(
      ['name', 'what it is or does'],
      [...plugins].map(([name, { summary }]) => [`\`${name}\``, summary]),
    ),
    '',
    '</details>',
    '',
  ]
  return [
    ...formatTable(
      ['system', 'version', 'what it is', 'workloads', 'last tested'],
      [...catalog.systems].map(([name, system]) => [
        `\`${name}\``,
        system.version,
        system.summary,
        listWorkloadsWithClient(system, catalog).join(', '),
        dates.get(name) ?? 'at every commit',
      ]),
    ),
    '',
    // Skip the reference systems (those with a `program`), whose options are listed in reference-systems.md.
    ...foldOptions('systems', catalog.systems, ({ program, options }) => (program === undefined ? options : undefined)),
    ...fold('workloads', catalog.workloads),
    ...foldOptions('workloads', catalog.workloads, ({ options }) => options),
    ...fold('workloads for Maelstrom programs', catalog.programWorkloads),
    ...foldOptions('workloads for Maelstrom programs', catalog.programWorkloads, ({ options }) => options),
    ...fold('templates of fault schedules', catalog.templates),
    ...fold('checkers', catalog.checkers),
    ...foldOptions('checkers', catalog.checkers, ({ configurable }) => configurable?.options),
    ...fold('models', catalog.models),
    ...fold('clients for systems of your own', catalog.protocols),
    ...foldOptions('clients', catalog.protocols, ({ options }) => options),
  ].join('\n')
}

/** The cells of a table for an option: name, meaning, values and default. */
const describeOption = (name: string, option: OptionDeclaration): readonly string[] => [
  `\`${name}\``,
  option.summary,
  describeValidValues(option),
  describeDefault(option) ?? '',
]

/**
 * Formats a collapsible table with the options of all plug-ins of one kind. Plug-ins that declare the same option share
 * a row.
 */
const foldOptions = <P>(
  kind: string,
  plugIns: ReadonlyMap<string, P>,
  getOptions: (plugIn: P) => OptionDeclarations | undefined,
): readonly string[] => {
  const rows = new Map<string, { readonly owners: string[]; readonly cells: readonly string[] }>()
  for (const [owner, plugIn] of plugIns)
    for (const [name, option] of Object.entries(getOptions(plugIn) ?? {})) {
      const cells = describeOption(name, option)
      const row = rows.get(cells.join()) ?? { owners: [], cells }
      row.owners.push(owner)
      rows.set(cells.join(), row)
    }
  return [
    `<details><summary>options of ${kind}</summary>`,
    '',
    ...formatTable(
      [kind, 'option', 'meaning', 'values', 'default'],
      [...rows.values()].map(({ owners, cells }) => [owners.join(', '), ...cells]),
    ),
    '',
    '</details>',
    '',
  ]
}

/** The median injection latency of each fault in ms, written by `npm run bench -- faults --write`. */
const latencyFile = join(folder, 'fault-latency.json')

const faultGroups = await loadFaultGroups()

const describeFaults = (): string => {
  const measured: Readonly<Record<string, number>> = existsSync(latencyFile)
    ? JSON.parse(readFileSync(latencyFile, 'utf8'))
    : {}
  const faults = faultGroups.flatMap(({ group, name, fault }) =>
    listKinds(name, fault).map((kind) => [group, ...kind] as const),
  )
  const latency = (name: string): string => (measured[name] === undefined ? '' : `${measured[name]} ms`)
  return formatTable(
    ['group', 'fault', 'what it does', 'verified by', 'needs', 'installed in'],
    faults.map(([group, name, { summary, needs, evidence }]) => [
      group,
      `\`${name}\``,
      summary,
      evidence,
      needs.join(', '),
      latency(name),
    ]),
  ).join('\n')
}

const describeTemplates = ({ templates }: Catalog): string =>
  [
    ...formatTable(
      ['template', 'what it does', 'source'],
      [...templates].map(([name, { summary, source }]) => [`\`${name}\``, summary, source]),
    ),
    '',
    ...formatTable(
      ['template', 'parameter', 'meaning', 'values', 'default'],
      [...templates].flatMap(([name, { parameters }]) =>
        Object.entries(parameters).map(([key, parameter]) => [`\`${name}\``, ...describeOption(key, parameter)]),
      ),
    ),
  ].join('\n')

/** Formats a table of the run parameters, with each one's key in `schism.config.ts` and its option of `schism test`. */
const describeParameters = (): string =>
  formatTable(
    ['key', 'option of `schism test`', 'meaning', 'default'],
    parameterNames
      .filter((name) => name !== 'seed')
      .map((name) => [
        `\`${toConfigName(name)}\``,
        `\`--${toOptionName(name)}\``,
        runParameters[name].summary,
        describeDefault(runParameters[name]) ?? '',
      ]),
  ).join('\n')

/** Pages in which only the part between the `<!-- tables -->` markers is generated. */
const tables: Readonly<Record<string, (catalog: Catalog) => string | Promise<string>>> = {
  'reference/catalog.md': describePlugIns,
  'guides/ci.md': describeParameters,
  'reference/promises.md': describePromises,
  'reference/rules.md': describeRules,
  'reference/differences.md': describeDifferences,
  'reference/faults.md': describeFaults,
  'guides/schedules.md': describeTemplates,
  'reference/reference-systems.md': describeReferenceSystems,
  'reference/known-bugs.md': describeKnownBugs,
  'concepts/hunts.md': describeHuntScores,
  'discoveries/hunts.md': describeHuntedProjects,
}

/** Generates the types that make a misspelled name in `schism.config.ts` a compile error. */
const generateNameTypes = ({ workloads, checkers, models }: Catalog): string =>
  [
    '/** The names of plug-ins that a configuration may give. Generated: `npx tsx scripts/docs/generate.ts` */',
    'export type WorkloadName =',
    ...[...workloads.keys()].toSorted().map((name) => `  | '${name}'`),
    '',
    'export type ModelName =',
    ...[...new Set([...models.keys(), ...checkers.keys()])].toSorted().map((name) => `  | '${name}'`),
    '',
  ].join('\n')

/**
 * Generates a module that imports every built-in checker and model by path. Browsers and bundlers cannot discover
 * plug-ins by scanning folders.
 */
const generateBuiltInImports = ({ checkers, models }: Catalog): string => {
  const table = (name: string, kind: 'checkers' | 'models', names: Iterable<string>) => [
    `export const ${name} = {`,
    ...[...names].map((name) => {
      // Under `npm test`, the catalog is the built one.
      const source = findPlugInFile(kind, name)!.replace(/dist\/(checkers\/.*)\.js$/, '$1.ts')
      const file = relative(join(folder, '../harness/judge'), source)
      return `  '${name}': () => import('${file}'),`
    }),
    '}',
    '',
  ]
  return [
    '/** The built-in checkers and models, each loaded on demand. Generated: `npx tsx scripts/docs/generate.ts` */',
    ...table('builtInCheckers', 'checkers', checkers.keys()),
    ...table('builtInModels', 'models', models.keys()),
  ].join('\n')
}

const fullyGeneratedPages: Readonly<Record<string, (catalog: Catalog) => string | Promise<string>>> = {
  '../harness/plugin/names.ts': generateNameTypes,
  '../harness/judge/built-in.ts': generateBuiltInImports,
  '../harness/library/cluster/fault-plans.ts': generatePlanTypes,
  'reference/commands.md': generateCommandsPage,
  'reference/json.md': generateJsonPage,
}

export const generatedPageNames: readonly string[] = [...Object.keys(tables), ...Object.keys(fullyGeneratedPages)]

export const readPage = (name: string): string => readFileSync(join(folder, name), 'utf8')

/** Returns the up-to-date content of a page, without writing it. */
export const generatePage = async (name: string, catalog: Catalog): Promise<string> => {
  const generate = fullyGeneratedPages[name]
  if (generate !== undefined) return generate(catalog)
  const generated = await tables[name]!(catalog)
  return readPage(name).replace(
    /(<!-- tables -->\n)[\s\S]*(<!-- \/tables -->)/,
    (_, open: string, close: string) => `${open}${generated}\n${close}`,
  )
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const catalog = await loadCatalog()
  for (const name of generatedPageNames) writeFileSync(join(folder, name), await generatePage(name, catalog))
}
