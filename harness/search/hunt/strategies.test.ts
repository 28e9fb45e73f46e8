import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { backends } from '../../backends/index.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { supportedWorkloads } from '../../run/choose-workload.ts'
import { chooseRuns } from '../../testing/chosen-runs.ts'
import { drawRun, type Hunt, possibleFaults } from './draw.ts'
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

const hitAll = ({ schedule }: RunRecord) => ({
  activity: { operations: 9, effectiveEpisodes: [...schedule.episodes.keys()] },
})

test('rounds try each fault, and nothing follows a loss of data', () => {
  const runs = chooseRuns(open({ ...onVirtualTime, backend: 'docker' }), 40, hitAll).filter(
    ({ strategy }) => strategy === 'rounds',
  )
  expect(new Set(runs.flatMap(({ faults }) => faults))).toEqual(new Set(possibleFaults(onVirtualTime, etcd, catalog)))
  for (const { schedule } of runs.filter(({ faults }) => faults.includes('wipe')))
    expect(schedule.episodes.findLast(({ fault }) => fault !== 'slow')!.fault).toBe('wipe')
})

test('no run keeps its only node down for most of its time', () => {
  for (const { schedule } of chooseRuns(open({ ...target, nodes: 1, faults: ['kill'] }), 30, hitAll))
    expect(schedule.episodes.reduce((sum, episode) => sum + episode.for, 0)).toBeLessThan(target.timeLimitS / 3)
})

test.each([1, 101, 201])('24 runs try every workload, and each with both values of an option (seed %i)', (first) => {
  const runs = chooseRuns(open({ ...target, abilities: Object.keys(abilities) }, {}, first), 24)
  expect(runs[0]!.workload).toBe('register')
  for (const name of supportedWorkloads(etcd, catalog)) {
    const own = runs.filter(({ workload }) => workload === name)
    expect(new Set(own.map(({ options }) => options['compaction-batch'])).size, name).toBe(2)
  }
})

test.each([true, false])(
  'a slow failover makes runs longer, unless their limit is given (open: %s)',
  (isTimeLimitOpen) => {
    const [, second] = chooseRuns(open(target, { isTimeLimitOpen }), 2, () => ({
      activity: { operations: 9, failoversS: [8] },
    }))
    expect(second!.timeLimitS > 50).toBe(isTimeLimitOpen)
  },
)

test.each([
  ['etcd', [3, 1], [[1, 'register', 'slow']]],
  ['postgres', [1], []],
])('a hunt of %s begins with a short run of each workload, and of the sizes %j', (system, sizes, withFaults) => {
  const workloads = supportedWorkloads(catalog.systems.get(system)!, catalog)
  const runs = chooseRuns(open({ ...onVirtualTime, system }), workloads.length + sizes.length - 1 + withFaults.length)
  const samples = runs.filter(({ faults }) => faults.length === 0)
  expect(new Set(samples.map(({ workload }) => workload))).toEqual(new Set(workloads))
  expect([...new Set(samples.map(({ nodes }) => nodes))]).toEqual(sizes)
  for (const { timeLimitS } of samples) expect(timeLimitS).toBe(3)
  expect(runs.flatMap(({ workload, faults }, nth) => faults.map((one) => [nth, workload, one]))).toEqual(withFaults)
})

test.each([
  ['syncs and works alone', 'sync', true, {}, ['configurations', 'systematic']],
  ['needs a peer', 'sync', 'unknown', {}, ['configurations']],
  ['never syncs', 'boot', true, {}, []],
  ['has a given number of nodes', 'sync', true, { nodes: 3 }, []],
])("a user's replica that %s", (_, type, valid, given, strategies) => {
  const call = { at: 1, endS: 1.1, thread: 0, f: 'add', value: 1, outcome: 'ok' }
  const recording = { calls: [call], events: [{ type, node: 'n1', at: 1, call: 'fsync', file: 'log', changes: [] }] }
  const see = ({ nodes }: RunRecord): object => ({ recording, verdict: { valid: nodes > 1 || valid } })
  const chooser = open({ ...onVirtualTime, userSystem: './mine.ts', workload: 'set', ...given })
  const alone = chooseRuns(chooser, 8, see).filter(({ nodes }) => nodes === 1)
  expect([...new Set(alone.map(({ strategy }) => strategy))]).toEqual(strategies)
})

const chooseShortRuns = (given: Partial<Hunt>, count: number, seen: object = {}) =>
  chooseRuns(open({ ...onVirtualTime, workload: 'watch', nodes: 3, ...given }), count, () => seen).filter(
    ({ strategy }) => strategy === 'configurations',
  )

test('the first runs try each pair of options, with a light load and from one seed', () => {
  const runs = chooseRuns(open({ ...onVirtualTime, workload: 'watch', nodes: 3 }), 6)
  expect(new Set(runs.map(({ options }) => `${options.progress} ${options.compact}`)).size).toBe(4)
  expect(new Set(runs.map(({ seed, options }) => `${seed} ${options['load-ms']}`))).toEqual(new Set(['1 0']))
})

test.each([
  [{}, '7'],
  [{ compact: '0' }, '0'],
])('with the options %j, an untested rule gets a run with compact=%s', (options, compact) => {
  const verdict = { valid: true, outcome: 'valid', rules: [{ name: 'rule', tested: 0, options: { compact: '7' } }] }
  const [, second, third] = chooseShortRuns({ options }, 8, { verdict })
  expect([second!.options.compact, third!.options.compact === '7']).toEqual([compact, false])
})

test('the first short run of replicas lets one of them lag, and leaves the links of the clients fast', () => {
  const findLinks = (nodes: number) =>
    chooseShortRuns({ nodes }, 12).flatMap(({ schedule }) => schedule.episodes.map(({ plan }) => Object(plan).links))
  const everywhere = { of: 'all', with: 'all' }
  expect(findLinks(3)[0]).toEqual({ of: ['n3'], way: 'in' })
  expect(findLinks(1)[0]).toEqual(everywhere)
})

test('short runs slow the disks that were synced, pause the threads that were seen, and cross midnight', () => {
  const runs = chooseShortRuns({ startDate: '2030-01-01' }, 30, {
    activity: { operations: 9 },
    recording: { startS: 7.4, calls: [], events: [{ type: 'sync', node: 'n2', at: 1 }] },
    code: { threaded: [{ node: 'n3', isOwn: true }] },
  })
  const plans = Object.fromEntries(
    runs.flatMap(({ schedule }) => schedule.episodes.map((one) => [one.fault, one.plan])),
  )
  expect(plans).toMatchObject({ slow: {}, 'disk-slow': { targets: ['n2'] }, preempt: { targets: ['n3'] } })
  expect(runs.map(({ startDate }) => startDate)).toContain('2030-01-01T23:59:50Z')
})

test('only full runs are held to a performance goal', () => {
  const runs = chooseRuns(open({ ...onVirtualTime, workload: 'set', nodes: 3, expectAvailability: 0.9 }), 3)
  expect(runs.map(({ expectAvailability }) => expectAvailability)).toEqual([undefined, 0.9, undefined])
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
  chooseRuns(chooser, 5)
  expect(chooser.summarize().strategies.find(({ name }) => name === 'systematic')!.refusal).toMatch(reason)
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

test('a named fault never damages the only copy of the data', () => {
  const runs = chooseRuns(
    open({ ...target, abilities: Object.keys(abilities), faults: ['damage:truncate', 'kill'] }),
    30,
    hitAll,
  )
  expect(new Set(runs.filter(({ nodes }) => nodes === 1).flatMap(({ faults }) => faults))).toEqual(new Set(['kill']))
})

test('a round that is too long for the run does not block the others', () => {
  const runs = chooseRuns(open({ ...target, nodes: 3, timeLimitS: 1 }), 20, hitAll)
  expect(runs.filter(({ strategy }) => strategy === 'rounds').length).toBeGreaterThan(15)
})

test('a start date with a time leaves the systematic search on, and each run has a limit of work', () => {
  const call = { at: 1, endS: 1.1, thread: 0, f: 'add', value: 1, outcome: 'ok' } as const
  const chooser = open({ ...onVirtualTime, workload: 'set', nodes: 3, startDate: '2030-01-01T12:00:00Z' })
  const runs = chooseRuns(chooser, 4, () => ({ recording: { calls: [call], events: [] } }))
  expect(runs.map(({ strategy }) => strategy)).toContain('systematic')
  for (const { schedule } of runs) expect(schedule.maxSystemCalls).toBeLessThan(2e6)
})
