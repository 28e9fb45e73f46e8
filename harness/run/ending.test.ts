import { expect, test } from 'vitest'
import { simulatedEnvironment } from '../backends/sim/sim.ts'
import { loadCatalog, requirePlugIn } from '../base/catalog.ts'
import { repeat, timeLimit } from './generators/index.ts'
import { planRun } from './plan.ts'
import { runInMemory } from './simulate.ts'
import { TestRun } from './test-run.ts'

test("the host's load stays out of a history on virtual time, even if the run has a wall clock", async () => {
  const builtIn = await loadCatalog()
  const mute = { ...requirePlugIn('system', builtIn.systems, 'raft'), clients: {} }
  const open = async () => ({ invoke: () => Promise.reject(new Error('down')), async close() {} })
  const system = { ...mute, clients: { register: open } } as unknown as typeof mute
  const catalog = { ...builtIn, systems: new Map([['raft', system]]) }
  const request = { system: 'raft', workload: 'register', faults: [], options: {}, seed: 1 }
  const run = planRun({ ...request, backend: 'sim', timeLimitS: 1 }, catalog)
  const events: unknown[] = []
  await new TestRun({
    run,
    catalog,
    environment: { ...simulatedEnvironment(run), origin: new Date(0) },
    log: { append: (event) => void events.push(event), flush() {}, close() {} },
    onReady() {},
    onEvent() {},
    printLine() {},
    signal: new AbortController().signal,
  }).executeAndHeal(() => {})
  expect(JSON.stringify(events)).toContain('"phase":"recovery"')
  expect(JSON.stringify(events)).not.toContain('"kind":"host"')
})

test('final reads that poll without a pause are paced', async () => {
  const builtIn = await loadCatalog()
  const register = requirePlugIn('workload', builtIn.workloads, 'register')
  const final = timeLimit(10e9, repeat({ f: 'read', key: 0, value: null }))
  const polling: typeof register = { ...register, plan: (request) => ({ ...register.plan(request), final }) }
  const catalog = { ...builtIn, workloads: new Map([['register', polling]]) }
  const request = { system: 'raft', workload: 'register', faults: [], options: {}, seed: 1, nodes: 3, concurrency: 3 }
  const run = planRun({ ...request, backend: 'sim', timeLimitS: 1, rate: 10 }, catalog)
  const { history } = await runInMemory(run, catalog)
  expect([...history.operations()].length).toBeLessThan(3 * 200)
})
