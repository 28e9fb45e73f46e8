import { expect, test } from 'vitest'
import { loadCatalog } from '../catalog.ts'
import { abilities } from '../plugin/capabilities/abilities.ts'
import { supportedWorkloads } from '../run/choose-workload.ts'
import type { Hunt } from './draw.ts'
import { CoverageGuide } from './guide.ts'

const catalog = await loadCatalog()
const target: Hunt = {
  system: 'etcd',
  cluster: 'docker',
  options: {},
  timeLimitS: 20,
  abilities: ['partition', 'processes', 'reset'],
}
const seeds = Array.from({ length: 30 }, (_, nth) => nth + 1)

test('a hunt in containers draws only faults that the machine supports', () => {
  const guide = new CoverageGuide(target, catalog)
  const runs = seeds.map((seed) => guide.planNext(seed))
  const needs = runs.flatMap(({ faults }) =>
    faults.flatMap((name) => catalog.faults.get(name)!.needs),
  )
  expect([...new Set(needs)].toSorted()).toEqual(['partition', 'processes', 'reset'])
  expect(new Set(runs.map(({ workload }) => workload)).size).toBeGreaterThan(3)
})

test('a hunt in the VM runs every workload before it repeats one, the default first', () => {
  const guide = new CoverageGuide({ ...target, cluster: 'vm' }, catalog)
  const all = supportedWorkloads(catalog.systems.get('etcd')!, catalog)
  const played = all.map((_, seed) => guide.planNext(seed).workload)
  expect(played[0]).toBe('register')
  expect(played.toSorted()).toEqual(all.toSorted())
})

test.each([...catalog.systems].filter(([, { program }]) => !program).map(([name]) => name))(
  'every seed gives a valid run plan for %s',
  (system) => {
    const guide = new CoverageGuide(
      { ...target, system, abilities: Object.keys(abilities) },
      catalog,
    )
    for (let seed = 1; seed <= 100; seed++) expect(guide.planNext(seed).seed).toBe(seed)
  },
)

test('half of the runs mutate the schedule of an earlier run that reached new coverage', () => {
  const guide = new CoverageGuide(target, catalog)
  const [dull, telling] = [guide.planNext(1), guide.planNext(2)]
  guide.learn(telling, ['kill: fail', 'kill: leader change'])
  guide.learn(dull, ['kill: fail'])
  const runs = seeds.map((seed) => guide.planNext(seed))
  const { workload, nodes, rate, concurrency } = telling
  for (const run of runs.filter((_, nth) => nth % 2 === 1)) {
    expect(run).toMatchObject({ workload, nodes, rate, concurrency })
    expect(run.schedule).not.toEqual(telling.schedule)
  }
  const others = runs.filter((_, nth) => nth % 2 === 0)
  expect(new Set(others.map((run) => run.workload)).size).toBeGreaterThan(3)
})

test('all runs use the chosen system version, and change it only if the user asks for that fault', () => {
  const chosen = { ...target, abilities: ['processes', 'versions'], systemVersion: '3.5' }
  const guide = new CoverageGuide(chosen, catalog)
  guide.learn(guide.planNext(1), ['kill: fail'])
  for (const { systemVersion, faults } of seeds.map((seed) => guide.planNext(seed)))
    expect([systemVersion, faults.includes('downgrade')]).toEqual(['3.5.30', false])
  const back = new CoverageGuide({ ...chosen, faults: ['downgrade'] }, catalog)
  expect(seeds.flatMap((seed) => back.planNext(seed).faults)).toContain('downgrade')
})
