/** `npx tsx scripts/docs/generate.ts`: generates a few source files from the catalog, so that they cannot go stale. */

import { writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Catalog, findPlugInFile, loadCatalog } from '../../harness/base/catalog.ts'
import { generatePlanTypes } from './fault-plans.ts'

const root = join(import.meta.dirname, '../..')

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
      const file = relative(join(root, 'harness/judge'), source)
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

/** The generator of each file, by its path in the repository. */
export const generators: Readonly<Record<string, (catalog: Catalog) => string | Promise<string>>> = {
  'harness/plugin/names.ts': generateNameTypes,
  'harness/judge/built-in.ts': generateBuiltInImports,
  'harness/library/cluster/fault-plans.ts': generatePlanTypes,
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const catalog = await loadCatalog()
  for (const [path, generate] of Object.entries(generators)) writeFileSync(join(root, path), await generate(catalog))
}
