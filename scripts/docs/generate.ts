/**
 * `npx tsx scripts/docs/generate.ts`: generates a table in docs/ and a few source files from the catalog and the
 * benchmark's results, so that they cannot go stale.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Catalog, findPlugInFile, loadCatalog } from '../../harness/base/catalog.ts'
import { generatePlanTypes } from './fault-plans.ts'
import { describeHuntScores } from './hunt-scores.ts'

const folder = join(import.meta.dirname, '../..', 'docs')

/** Pages in which only the part between the `<!-- tables -->` markers is generated. */
const tables: Readonly<Record<string, (catalog: Catalog) => string | Promise<string>>> = {
  'concepts/hunts.md': describeHuntScores,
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

const generatedSources: Readonly<Record<string, (catalog: Catalog) => string | Promise<string>>> = {
  '../harness/plugin/names.ts': generateNameTypes,
  '../harness/judge/built-in.ts': generateBuiltInImports,
  '../harness/library/cluster/fault-plans.ts': generatePlanTypes,
}

export const generatedPageNames: readonly string[] = [...Object.keys(tables), ...Object.keys(generatedSources)]

export const readPage = (name: string): string => readFileSync(join(folder, name), 'utf8')

/** Returns the up-to-date content of a page, without writing it. */
export const generatePage = async (name: string, catalog: Catalog): Promise<string> => {
  const generate = generatedSources[name]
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
