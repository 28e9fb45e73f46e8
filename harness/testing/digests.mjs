/**
 * `node --expose-gc digests.mjs SYSTEM…` simulates one run of each system with the built code, in this order. It prints
 * a digest of each run: of its history, its executed fault schedule and its verdict. It also prints the parts of runs
 * that stay in memory.
 */
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'

const load = (module) => import(new URL(`../../dist/packed/harness/${module}.js`, import.meta.url))
const { tuneV8 } = await load('base/compiler')
const { loadCatalog } = await load('base/catalog')
const { runInMemory } = await load('run/simulate')
const { drawRun } = await load('search/hunt/draw')

/** Simulated seconds per run: long enough to inject and heal faults. */
const TIME_LIMIT_S = 2

tuneV8()
const catalog = await loadCatalog()
const names = [...catalog.systems.keys()]
const parts = []

const watch = (name, part) => {
  parts.push([name, new WeakRef(part)])
  return part
}

/**
 * A catalog of its own is reachable from all of the engine's objects for this run, and a world from all of a node's.
 */
const watchCatalog = (name) => {
  const system = catalog.systems.get(name)
  const program = (...settings) => {
    const start = system.program(...settings)
    return (world) => start(watch(`${name}: a node`, world))
  }
  return watch(`${name}: the catalog`, {
    ...catalog,
    systems: new Map([[name, { ...system, program }]]),
  })
}

const simulate = async (system) => {
  const hunt = { system, backend: 'sim', options: {}, timeLimitS: TIME_LIMIT_S, rate: 40 }
  const run = drawRun(hunt, 1 + names.indexOf(system), catalog)
  const { history, executed, verdict } = await runInMemory(run, watchCatalog(system))
  const events = [...history]
  const text = JSON.stringify([events, executed.executed, { ...verdict, input: '' }])
  // An event that the log or a client has kept shares its value with the history.
  const { value } = events.findLast((event) => event.value instanceof Object)
  for (const [name, part] of Object.entries({ run, history, executed, verdict, value }))
    watch(`${system}: the ${name}`, part)
  return createHash('sha256').update(text).digest('hex')
}

/** Simulates one run of each system, in this order, and returns their digests by system. */
export const computeDigests = async (systems) => {
  const digests = {}
  for (const system of systems) digests[system] = await simulate(system)
  return digests
}

if (process.argv[1] === import.meta.filename) {
  const digests = await computeDigests(process.argv.slice(2))
  // A weak reference holds its target until the end of the turn.
  await setImmediate()
  globalThis.gc()
  const kept = parts.flatMap(([name, part]) => (part.deref() === undefined ? [] : [name]))
  console.log(JSON.stringify({ digests, kept: [...new Set(kept)] }))
}
