/**
 * `digests.mjs SYSTEM…` simulates one run of each system with the built code, in this order. It prints a digest of each run: of
 * its history, its executed fault schedule and its verdict.
 */
import { createHash } from 'node:crypto'

const load = (module) => import(new URL(`../../dist/packed/harness/${module}.js`, import.meta.url))
const { loadCatalog } = await load('base/catalog')
const { runInMemory } = await load('run/simulate')
const { drawRun } = await load('search/hunt/draw')

/** Simulated seconds per run: long enough to inject and heal faults. */
const TIME_LIMIT_S = 2

const catalog = await loadCatalog()
const names = [...catalog.systems.keys()]
const digests = {}
for (const system of process.argv.slice(2)) {
  const hunt = { system, backend: 'sim', options: {}, timeLimitS: TIME_LIMIT_S }
  const run = drawRun(hunt, 1 + names.indexOf(system), catalog)
  const { history, executed, verdict } = await runInMemory(run, catalog)
  const text = JSON.stringify([[...history], executed.executed, { ...verdict, input: '' }])
  digests[system] = createHash('sha256').update(text).digest('hex')
}
console.log(JSON.stringify(digests))
