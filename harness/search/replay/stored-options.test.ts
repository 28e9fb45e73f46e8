/**
 * A stored plan or run names every option of its system and workload. Otherwise its replay warns that an option is new,
 * and a change of that default would silently change the run. If this test fails, add the listed options to the files.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describeDefault } from '../../../checkers/core/options.ts'
import type { RunSpec } from '../../../results/contracts/run.ts'
import { loadCatalog } from '../../base/catalog.ts'

const root = join(import.meta.dirname, '../../..')
const catalog = await loadCatalog()

const stored = ['corpus', 'discoveries', 'examples', 'systems']
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)),
  )
  .filter((path) => /\b(plan|run)\.json$/.test(path) && !/node_modules|\/runs\/|stored-formats/.test(path))
  .map((path) => ({ path, ...(JSON.parse(readFileSync(join(root, path), 'utf8')) as RunSpec) }))
  // A plan with only a schedule has no options. A user's system is not in the catalog.
  .filter(({ system, options }) => options !== undefined && catalog.systems.has(system))

test('every stored plan and run has exactly the options of its system and workload', () => {
  expect(stored.length).toBeGreaterThan(250)
  const differences = stored.flatMap(({ path, system, workload, options }) => {
    const known = {
      ...catalog.systems.get(system)!.options,
      ...catalog.workloads.get(workload)!.options,
    }
    const missing = Object.keys(known).filter((name) => !Object.hasOwn(options, name))
    const gone = Object.keys(options).filter((name) => !Object.hasOwn(known, name))
    return [
      ...missing.map((name) => `${path}: add ${name}=${describeDefault(known[name]!)}`),
      ...gone.map((name) => `${path}: remove ${name}`),
    ]
  })
  expect(differences).toEqual([])
})
