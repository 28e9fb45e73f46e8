import { expect, test } from 'vitest'
import { History, type HistoryEvent } from '../../checkers/history/history.ts'
import { loadCatalog } from '../catalog.ts'
import { abilities } from '../plugin/capabilities/abilities.ts'
import { supportedWorkloads } from '../run/choose-workload.ts'
import { Guide, listSituations } from './guide.ts'
import type { HuntTarget } from './trial.ts'

const catalog = await loadCatalog()
const target: HuntTarget = {
  system: 'etcd',
  options: {},
  timeLimitS: 20,
  containers: {
    abilities: ['partition', 'processes', 'reset'],
    words: ['etcd'],
    variables: {},
  },
}
const seeds = Array.from({ length: 30 }, (_, nth) => nth + 1)

test('a hunt in containers draws only faults that the machine supports', () => {
  const guide = new Guide(target, catalog)
  const runs = seeds.map((seed) => guide.planNext(seed))
  const needs = runs.flatMap(({ faults }) =>
    faults.flatMap((name) => catalog.faults.get(name)!.needs),
  )
  expect([...new Set(needs)].toSorted()).toEqual(['partition', 'processes', 'reset'])
  expect(new Set(runs.map(({ workload }) => workload)).size).toBeGreaterThan(3)
  expect(runs.filter(({ derivedFrom }) => derivedFrom !== undefined)).toEqual([])
})

test('a hunt in the machine plays every workload before it repeats one, the usual one first', () => {
  const containers = { ...target.containers!, isMachine: true as const }
  const guide = new Guide({ ...target, containers }, catalog)
  const all = supportedWorkloads(catalog.systems.get('etcd')!, catalog)
  const played = all.map((_, seed) => guide.planNext(seed).workload)
  expect(played[0]).toBe('register')
  expect(played.toSorted()).toEqual(all.toSorted())
})

test.each([...catalog.systems].filter(([, { program }]) => !program).map(([name]) => name))(
  'every seed gives a run that is possible for %s',
  (system) => {
    const containers = { ...target.containers!, abilities: Object.keys(abilities) }
    const guide = new Guide({ ...target, system, containers }, catalog)
    for (let seed = 1; seed <= 100; seed++) expect(guide.planNext(seed).seed).toBe(seed)
  },
)

test('half of the runs vary the faults of a run that showed something new', () => {
  const guide = new Guide(target, catalog)
  const [dull, telling] = [guide.planNext(1), guide.planNext(2)]
  expect(guide.learn(telling, ['kill: fail', 'kill: leader change'])).toHaveLength(2)
  expect(guide.learn(dull, ['kill: fail'])).toEqual([])
  const runs = seeds.map((seed) => guide.planNext(seed))
  const varied = runs.filter(({ derivedFrom }) => derivedFrom !== undefined)
  expect(varied.length).toBe(15)
  for (const run of varied) {
    const { workload, nodes, rate, concurrency } = telling
    expect(run).toMatchObject({ workload, nodes, rate, concurrency, derivedFrom: telling.id })
    expect(run.schedule).not.toEqual(telling.schedule)
  }
})

test('all runs have the chosen version, and only a fault that the user names changes it', () => {
  const containers = { ...target.containers!, abilities: ['processes', 'versions'] }
  const chosen = { ...target, containers, systemVersion: '3.5' }
  const guide = new Guide(chosen, catalog)
  guide.learn(guide.planNext(1), ['kill: fail'])
  for (const { systemVersion, faults } of seeds.map((seed) => guide.planNext(seed)))
    expect([systemVersion, faults.includes('downgrade')]).toEqual(['3.5.30', false])
  const back = new Guide({ ...chosen, faults: ['downgrade'] }, catalog)
  expect(seeds.flatMap((seed) => back.planNext(seed).faults)).toContain('downgrade')
})

test('situations are outcomes, warnings and changes of leader with the active faults', () => {
  const fault = (phase: string, more = {}) => ({ phase, episode: 0, targets: ['n1'], ...more })
  const observed = (primary: string) => ({ kind: 'primaries', primaries: [primary] })
  const rows: readonly Partial<HistoryEvent>[] = [
    { process: 'nemesis', type: 'info', f: 'observe', value: observed('n1') },
    { process: 0, type: 'invoke', f: 'read', value: null },
    { process: 0, type: 'ok', f: 'read', value: 1 },
    { process: 'nemesis', type: 'ok', f: 'kill', value: fault('injected') },
    { process: 'nemesis', type: 'info', f: 'observe', value: observed('n2') },
    { process: 0, type: 'invoke', f: 'read', value: null },
    { process: 0, type: 'fail', f: 'read', value: null, error: 'timed out after 20 ms: n1' },
  ]
  const events = rows.map((row, index) => ({ index, time: index, ...row }) as HistoryEvent)
  const lines = [
    { node: 'n2', number: 1, at: 1, text: 'started' },
    { node: 'n2', number: 2, at: 5, text: '10:03 lost peer 8e9e05c5', trouble: true },
    { node: 'n3', number: 1, at: 5, text: '10:04 lost peer 91bc3c39', trouble: true },
  ] as const
  expect(listSituations(History.from(events), lines)).toEqual([
    'no fault: ok',
    'kill: leader change',
    'kill: log, lost peer',
    'kill: fail, timed out after # ms',
  ])
})
