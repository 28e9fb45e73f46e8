import { expect, test } from 'vitest'
import { backends } from '../../backends/index.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { supportedWorkloads } from '../../run/choose-workload.ts'
import { drawRun, type Hunt, possibleFaults } from './draw.ts'
import { CoverageGuide } from './guide.ts'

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

test('a hunt in containers draws only faults that the machine supports', () => {
  const guide = new CoverageGuide(target, catalog)
  const runs = seeds.map((seed) => guide.planNext(seed))
  const needs = runs.flatMap(({ faults }) => faults.flatMap((name) => catalog.faults.get(name)!.needs))
  expect([...new Set(needs)].toSorted()).toEqual(['partition', 'processes', 'reset'])
  expect(new Set(runs.map(({ workload }) => workload)).size).toBeGreaterThan(3)
})

test.each([...catalog.systems].filter(([, { program }]) => !program).map(([name]) => name))(
  'every seed gives a valid run plan for %s',
  (system) => {
    const guide = new CoverageGuide(
      { ...target, system, abilities: Object.keys(abilities) },
      catalog,
      system.length % 2 === 0,
    )
    for (let seed = 1; seed <= 44; seed++) {
      const run = guide.planNext(seed)
      expect(run.seed).toBe(seed)
      const reactions = { failoversS: [seed / 7], phrases: { [`phrase ${seed % 5}`]: 1 } }
      guide.learn(run, { situations: [`kill: ${seed % 40}`], operations: 100, reactions })
    }
  },
)

/** Plans runs until the first ones, which try each fault, are over. */
const skipSurvey = (guide: CoverageGuide): void => {
  for (let seed = 101; seed <= 124; seed++) guide.planNext(seed)
}

test('some runs mutate the schedule of an earlier run that reached new coverage', () => {
  const guide = new CoverageGuide(target, catalog)
  const [dull, telling] = [guide.planNext(1), { ...guide.planNext(2), rate: 77 }]
  guide.learn(telling, { situations: ['kill: fail', 'kill: leader change'] })
  guide.learn({ ...dull, rate: 78 }, { situations: ['kill: fail'] })
  skipSurvey(guide)
  const timed = seeds
    .map((seed) => guide.planNext(seed))
    .filter(({ schedule }) => schedule.episodes.every(({ when }) => when === undefined))
  const variants = timed.filter(({ rate }) => rate === 77)
  expect(variants.length).toBeGreaterThanOrEqual(3)
  for (const { schedule } of variants) expect(schedule).not.toEqual(telling.schedule)
  expect(timed.map(({ rate }) => rate)).not.toContain(78)
})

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

test('the first runs try each fault once', () => {
  const guide = new CoverageGuide(onVirtualTime, catalog)
  const runs = Array.from({ length: 42 }, (_, nth) => guide.planNext(nth + 1))
  const all = possibleFaults(onVirtualTime, etcd, catalog)
  const surveys = runs.filter((_, nth) => nth % 6 === 0)
  const episodes = surveys.flatMap(({ schedule }) => schedule.episodes).slice(0, all.length)
  expect(episodes.map(({ fault }) => fault).toSorted()).toEqual(all.toSorted())
  expect(all).toEqual(expect.arrayContaining(['syscall:crash', 'syscall:hold']))
  expect(episodes.find(({ fault }) => fault === 'lose-unsynced')?.plan).toEqual({ targets: 'all' })
})

test.each([1, 101, 201])('24 runs try every workload, and each with both values of an option (seed %i)', (first) => {
  const guide = new CoverageGuide({ ...target, abilities: Object.keys(abilities) }, catalog)
  const runs = seeds.slice(0, 24).map((_, nth) => guide.planNext(first + nth))
  expect(runs[0]!.workload).toBe('register')
  for (const name of supportedWorkloads(etcd, catalog)) {
    const own = runs.filter(({ workload }) => workload === name)
    expect(new Set(own.map(({ options }) => options['compaction-batch'])).size, name).toBe(2)
  }
})

test.each([true, false])('a slow failover makes faults longer (open time limit: %s)', (isOpen) => {
  const planSecond = (failoversS: number[]) => {
    const guide = new CoverageGuide(target, catalog, isOpen)
    guide.learn(guide.planNext(1), { situations: [], reactions: { failoversS, phrases: {} } })
    return guide.planNext(2)
  }
  const [quick, slow] = [planSecond([1]), planSecond([8])]
  expect(slow.schedule.episodes[0]!.for).toBeCloseTo(3 * quick.schedule.episodes[0]!.for)
  expect([quick.timeLimitS, slow.timeLimitS]).toEqual([22, isOpen ? 62 : 22])
})

test('a run aims at the node that logs the rarest phrase', () => {
  const guide = new CoverageGuide(target, catalog)
  const phrases = { 'sent heartbeat': 900, 'applying snapshot': 1, 'became leader': 3 }
  guide.learn(guide.planNext(1), { situations: [], reactions: { failoversS: [], phrases } })
  const aimed = seeds
    .flatMap((seed) => guide.planNext(seed).schedule.episodes)
    .flatMap(({ when, plan }) => (when && 'pattern' in when ? [{ ...when, plan }] : []))
  expect(aimed[0]).toMatchObject({
    pattern: 'applying snapshot',
    plan: { targets: [aimed[0]!.node] },
  })
  expect(new Set(aimed.map(({ pattern }) => pattern))).toEqual(new Set(['applying snapshot', 'became leader']))
})

test('some runs pause the leader for longer than a failover, while its clients are idle', () => {
  const guide = new CoverageGuide(onVirtualTime, catalog, true)
  guide.learn(guide.planNext(1), { situations: [], reactions: { failoversS: [5], phrases: {} } })
  const { episodes } = seeds
    .map((seed) => guide.planNext(seed).schedule)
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
  const guide = new CoverageGuide(chosen, catalog)
  guide.learn(guide.planNext(1), { situations: ['kill: fail'] })
  for (const { systemVersion, faults } of seeds.map((seed) => guide.planNext(seed)))
    expect([systemVersion, faults.includes('version:downgrade')]).toEqual(['3.5.30', false])
  const back = new CoverageGuide({ ...chosen, faults: ['version:downgrade'] }, catalog)
  expect(seeds.flatMap((seed) => back.planNext(seed).faults)).toContain('version:downgrade')
})
