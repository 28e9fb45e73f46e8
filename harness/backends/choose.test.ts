import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { type BackendName, backendNames } from '../../results/contracts/backends.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { listPlugInNames, loadCatalog } from '../base/catalog.ts'
import { collectErrorMessages, UsageError } from '../base/errors.ts'
import { random } from '../base/random.ts'
import { hasPossiblePlan } from '../run/schedule/generate.ts'
import { buildTopology } from '../run/schedule/topology.ts'
import { drawRun } from '../search/hunt/draw.ts'
import { resolveSystem } from '../targets/resolve.ts'
import type { RunRequirements, Target } from './backend.ts'
import { chooseBackend, listCompatibleBackends, requireCompatibleBackend, toRunRequirements } from './choose.ts'
import { backends } from './index.ts'

const catalog = await loadCatalog()
const folder = createTestFolder()

const resolve = (system: Parameters<typeof resolveSystem>[0]) => resolveSystem(system, { catalog, folder })

const compose = (name: string, settings: object, client = 'redis') => {
  const file = join(folder, `${name}.json`)
  writeFileSync(file, JSON.stringify({ services: { a: { image: 'redis', ...settings } } }))
  return resolve({ compose: [file], services: ['a'], client })
}

const builtIn = await Promise.all([...catalog.systems.keys()].map(resolve))
const own = {
  compose: await compose('plain', {}),
  fixed: await compose('fixed', { networks: { default: { ipv4_address: '172.30.0.5' } } }),
  program: await resolve({ program: process.execPath, workload: 'lin-kv' }),
  hosts: await resolve({ hosts: ['127.0.0.1:6379'], client: 'redis' }),
}
const targets: readonly Target[] = [...builtIn, ...Object.values(own)]
const named = (name: string) => builtIn.find(({ spec }) => spec.system === name)!

/** Each fault alone: once by its name, as in a hunt, and once with a plan, as in a test. */
const listDemands = (target: Target): readonly RunRequirements[] => {
  const topology = buildTopology(target.system, target.system.sizes.default)
  const ofFaults = [...target.catalog.faults].flatMap(([name, fault]): readonly RunRequirements[] => {
    if (!hasPossiblePlan(fault, topology)) return [{ target, faults: [name] }]
    const episodes = [{ at: 0, for: 1, fault: name, plan: fault.plan(topology, random(1), 0) }]
    return [
      { target, faults: [name] },
      { target, schedule: { episodes } as Schedule },
    ]
  })
  return [{ target }, ...ofFaults]
}

const findRefusal = (demand: RunRequirements, backend: BackendName): string | undefined =>
  collectErrorMessages(() => requireCompatibleBackend(demand, backend))[0]

test('the table has every built-in system', () => {
  expect(builtIn).toHaveLength(listPlugInNames('systems').length)
})

describe.each(targets.map((target) => [target.spec.system, target] as const))('%s', (_, target) => {
  const demands = listDemands(target)

  test('every refusal recommends a backend that accepts, unless none does', () => {
    for (const demand of demands)
      for (const backend of backendNames) {
        const refusal = findRefusal(demand, backend)
        if (refusal === undefined) continue
        const [, advised] = /; use --backend (\S+)$/.exec(refusal) ?? []
        const next = refusal.endsWith('; leave --backend out') ? 'hosts' : advised
        if (next === undefined) expect(listCompatibleBackends(demand), refusal).toEqual([])
        else expect(findRefusal(demand, next as BackendName), refusal).toBeUndefined()
      }
  })

  test('the default backend accepts whatever any backend accepts', async () => {
    for (const demand of demands) {
      const chosen = chooseBackend(demand)
      if (listCompatibleBackends(demand).length === 0) await expect(chosen).rejects.toThrow(UsageError)
      else expect(findRefusal(demand, await chosen)).toBeUndefined()
    }
  })
})

test.each([
  ['etcd', named('etcd')],
  ['raft', named('raft')],
  ['a program', own.program],
])('a backend accepts every run that a hunt of %s draws for it', (_, target) => {
  for (const { name: backend, listAbilities } of listCompatibleBackends({ target })) {
    const abilities = listAbilities(target)
    const hunt = { ...target.spec, backend, abilities, options: {}, timeLimitS: 10 }
    for (let seed = 1; seed <= 40; seed++) {
      const run = drawRun(hunt, seed, target.catalog)
      expect(findRefusal(toRunRequirements(run, target), backend), `seed ${seed}`).toBeUndefined()
    }
  }
})

const partitionAfter = (when: object) => ({ episodes: [{ when, for: 1, fault: 'partition', plan: {} }] }) as Schedule

test.each<readonly [RunRequirements, BackendName, string]>([
  [
    { target: named('garage'), faults: ['corrupt'] },
    'virtual-time',
    'cannot inject the fault corrupt into garage; use --backend docker',
  ],
  [
    { target: named('etcd'), faults: ['syscall:crash'] },
    'docker',
    'cannot inject the fault syscall:crash into etcd; use --backend virtual-time',
  ],
  [
    { target: named('mysql-group'), faults: ['syscall:crash'] },
    'docker',
    'cannot inject the fault syscall:crash into mysql-group',
  ],
  [
    { target: named('raft'), schedule: partitionAfter({ on: 'send' }) },
    'docker',
    'cannot trigger a fault on messages of raft; use --backend sim',
  ],
  [{ target: named('mysql-group') }, 'virtual-time', 'cannot run mysql-group; use --backend docker'],
  [{ target: own.fixed }, 'virtual-time', 'cannot give nodes fixed addresses; use --backend docker'],
  [{ target: own.program, nodes: 201 }, 'virtual-time', 'runs at most 200 nodes; use --backend programs'],
  [{ target: own.program }, 'docker', 'cannot be combined with --program; use --backend virtual-time'],
  [{ target: own.hosts }, 'sim', 'cannot be combined with --hosts; leave --backend out'],
])('refusal %# says why, and where to go', (demand, backend, message) => {
  expect(findRefusal(demand, backend)).toBe(`--backend ${backend}: ${message}`)
})

test('a fault that the usual backend lacks moves the run, and a remark says so', async () => {
  const remarks: string[] = []
  const demand = { target: named('etcd'), faults: ['syscall:crash'] }
  expect(await chooseBackend(demand, { remark: (line) => remarks.push(line) })).toBe('virtual-time')
  expect(remarks).toEqual(['using --backend virtual-time: docker cannot inject the fault syscall:crash into etcd'])
})

test('each backend refuses every other kind of target', () => {
  for (const target of targets)
    for (const { kinds } of listCompatibleBackends({ target }))
      expect(kinds.some((kind) => target[kind] !== undefined)).toBe(true)
})

test('only a reference system is simulated, and only if that is preferred', async () => {
  const choose = (name: string, isPreferred: boolean) =>
    chooseBackend({ target: named(name) }, { prefersSimulation: () => isPreferred })
  expect(await choose('raft', true)).toBe('sim')
  expect(await choose('raft', false)).toBe('docker')
  expect(await choose('etcd', true)).toBe('docker')
})

test('a backend opens a shell if and only if it can stop a run', () => {
  for (const { isInspectable = false, openShell } of Object.values(backends))
    expect(openShell !== undefined).toBe(isInspectable)
})
