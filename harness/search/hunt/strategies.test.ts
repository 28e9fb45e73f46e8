import { expect, test } from 'vitest'
import { backends } from '../../backends/index.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { supportedWorkloads } from '../../run/choose-workload.ts'
import { chooseRuns } from '../../testing/chosen-runs.ts'
import { drawRun, type Hunt, possibleFaults } from './draw.ts'
import { FullRunPlanner } from './full-runs.ts'
import { type ChooserOptions, createChooser } from './strategies.ts'

const catalog = await loadCatalog()
const target: Hunt = {
  system: 'etcd',
  backend: 'docker',
  options: {},
  timeLimitS: 20,
  abilities: ['partition', 'processes', 'reset'],
}
const etcd = catalog.systems.get('etcd')!
const seeds = Array.from({ length: 30 }, (_, nth) => nth + 1)

const open = (hunt: Hunt, options?: ChooserOptions, nextSeed = 1) => createChooser(hunt, { nextSeed }, catalog, options)

test('a hunt in containers draws only faults that the machine supports', () => {
  const runs = chooseRuns(open(target), 30)
  const needs = runs.flatMap(({ faults }) => faults.flatMap((name) => catalog.faults.get(name)!.needs))
  expect([...new Set(needs)].toSorted()).toEqual(['partition', 'processes', 'reset'])
  expect(new Set(runs.map(({ workload }) => workload)).size).toBeGreaterThan(3)
})

test.each([...catalog.systems].filter(([, { program }]) => !program).map(([name]) => name))(
  'every seed gives a valid run plan for %s',
  (system) => {
    const hunt = { ...target, system, abilities: Object.keys(abilities) }
    const chooser = open(hunt, { isTimeLimitOpen: system.length % 2 === 0 })
    const runs = chooseRuns(chooser, 36, ({ seed }) => ({ activity: { operations: 100, failoversS: [seed / 6] } }))
    expect(runs.map(({ seed }) => seed - 1)).toEqual([...runs.keys()])
  },
)

const onVirtualTime: Hunt = {
  ...target,
  backend: 'virtual-time',
  abilities: backends['virtual-time'].listAbilities({}),
}

test("a hunt deletes the data of a user's system only if the user allows it", () => {
  const own: Hunt = { ...target, abilities: Object.keys(abilities), userSystem: './mine.ts' }
  const listDeleting = (hunt: Hunt, system = etcd) =>
    possibleFaults(hunt, system, catalog).filter((name) => catalog.faults.get(name)!.harm === 'deletes-data')
  expect(listDeleting(own, { ...etcd, spareDisks: 0 })).toEqual([])
  const { spareDisks: _, ...silent } = etcd
  expect(listDeleting(own, silent)).toEqual([])
  expect(listDeleting({ ...own, faults: ['wipe'] }, silent)).toEqual(['wipe'])
  expect(listDeleting(own, { ...etcd, spareDisks: 1 })).toContain('wipe')
})

test('the survey tries each fault once', () => {
  const runs = chooseRuns(open(onVirtualTime), 80)
  const all = possibleFaults(onVirtualTime, etcd, catalog)
  const surveys = runs.filter(({ strategy }) => strategy === 'survey')
  const episodes = surveys.flatMap(({ schedule }) => schedule.episodes)
  expect(episodes.map(({ fault }) => fault).toSorted()).toEqual(all.toSorted())
  expect(all).toEqual(expect.arrayContaining(['syscall:crash', 'syscall:hold']))
  expect(episodes.find(({ fault }) => fault === 'lose-unsynced')?.plan).toEqual({ targets: 'all' })
})

test.each([1, 101, 201])('24 runs try every workload, and each with both values of an option (seed %i)', (first) => {
  const runs = chooseRuns(open({ ...target, abilities: Object.keys(abilities) }, {}, first), 24)
  expect(runs[0]!.workload).toBe('register')
  for (const name of supportedWorkloads(etcd, catalog)) {
    const own = runs.filter(({ workload }) => workload === name)
    expect(new Set(own.map(({ options }) => options['compaction-batch'])).size, name).toBe(2)
  }
})

test.each([true, false])('a slow failover makes faults longer (open time limit: %s)', (isOpen) => {
  const planSecond = (failoversS: number[]) => {
    const planner = new FullRunPlanner(target, catalog, isOpen)
    planner.knowledge.learn(planner.planRandom(1), { failoversS })
    return planner.planRandom(2)
  }
  const [quick, slow] = [planSecond([1]), planSecond([8])]
  expect(slow.schedule.episodes[0]!.for).toBeCloseTo(3 * quick.schedule.episodes[0]!.for)
  expect([quick.timeLimitS, slow.timeLimitS]).toEqual([22, isOpen ? 62 : 22])
})

test.each([
  ['etcd', [3, 1, 5]],
  ['postgres', [1]],
])('a hunt of %s begins with a short run of each workload, and of the sizes %j', (system, sizes) => {
  const workloads = supportedWorkloads(catalog.systems.get(system)!, catalog)
  const runs = chooseRuns(open({ ...onVirtualTime, system }), workloads.length + sizes.length - 1)
  expect(new Set(runs.map(({ workload }) => workload))).toEqual(new Set(workloads))
  expect([...new Set(runs.map(({ nodes }) => nodes))]).toEqual(sizes)
  for (const { faults, timeLimitS } of runs) expect([faults, timeLimitS]).toEqual([[], 3])
})

test('the samples try each pair of options, repeat no configuration, and then end', () => {
  const chooser = open({ ...onVirtualTime, workload: 'watch', nodes: 3 })
  const samples = chooseRuns(chooser, 40).filter(({ strategy }) => strategy === 'configurations')
  expect(new Set(samples.map(({ options }) => `${options.progress} ${options.compact}`)).size).toBe(4)
  expect(new Set(samples.map(({ options }) => JSON.stringify(options))).size).toBe(samples.length)
  expect(chooser.summarize().strategies[0]!.refusal).toBeDefined()
})

test('short sessions of a campaign sample other workloads, and then go on to faults', () => {
  const state = { nextSeed: 1 }
  const runs = seeds.slice(0, 5).flatMap(() => chooseRuns(createChooser(onVirtualTime, state, catalog), 2))
  const workloads = supportedWorkloads(etcd, catalog)
  expect(new Set(runs.slice(0, workloads.length).map(({ workload }) => workload))).toEqual(new Set(workloads))
  expect(runs.at(-1)!.faults).not.toEqual([])
})

test('only full runs are held to a performance goal', () => {
  const runs = chooseRuns(open({ ...onVirtualTime, workload: 'set', nodes: 3, expectAvailability: 0.9 }), 2)
  expect(runs.map(({ expectAvailability }) => expectAvailability)).toEqual([undefined, 0.9])
})

test('the sample of a high rate lasts long enough to be planned', () => {
  expect(open({ ...onVirtualTime, rate: 500 }).next().run.timeLimitS).toBe(1)
})

test.each([
  [{ backend: 'docker' }, {}, /virtual time/],
  [{ faultIntervalS: 2 }, {}, /when or where/],
  [{ faults: ['partition'] }, {}, /needs the fault request/],
  [{}, { hasFixedSeeds: true }, /--seeds/],
] as const)('with %j and %j, the systematic search says why it has no run', (given, options, reason) => {
  const chooser = open({ ...onVirtualTime, workload: 'set', nodes: 3, ...given }, options)
  chooseRuns(chooser, 2)
  expect(chooser.summarize().strategies.find(({ name }) => name === 'systematic')!.refusal).toMatch(reason)
})

test('some runs pause the leader for longer than a failover, while its clients are idle', () => {
  const chooser = open(onVirtualTime, { isTimeLimitOpen: true })
  const { episodes } = chooseRuns(chooser, 60, () => ({ activity: { failoversS: [5] } }))
    .map(({ schedule }) => schedule)
    .find(({ episodes: [first] }) => first?.idleClients !== undefined)!
  const [first, pause] = [episodes[0]!, episodes.find(({ fault }) => fault === 'pause')!]
  expect(pause.for).toBeGreaterThan(5)
  expect(pause.at! + pause.for - first.at! - first.idleClients!).toBeCloseTo(0.3, 1)
})

test('an option is drawn only for versions that accept its values', () => {
  const drawBatches = (systemVersion: string) =>
    new Set(seeds.map((seed) => drawRun({ ...target, systemVersion }, seed, catalog).options['compaction-batch']))
  expect(drawBatches('3.3.25')).toEqual(new Set(['1000']))
  expect(drawBatches('3.5')).toEqual(new Set(['1000', '50']))
})

test('all runs use the chosen system version, and change it only if the user asks for that fault', () => {
  const chosen = { ...target, abilities: ['processes', 'versions'], systemVersion: '3.5' }
  for (const { systemVersion, faults } of chooseRuns(open(chosen), 30))
    expect([systemVersion, faults.includes('version:downgrade')]).toEqual(['3.5.30', false])
  const back = open({ ...chosen, faults: ['version:downgrade'] })
  expect(chooseRuns(back, 30).flatMap(({ faults }) => faults)).toContain('version:downgrade')
})
