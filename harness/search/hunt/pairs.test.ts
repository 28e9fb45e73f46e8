/** Which faults meet in the rounds of a hunt of replicas. */
import { expect, test } from 'vitest'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { Scheduler } from '../../backends/shared/simulated/scheduler.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { destroysData } from '../../run/schedule/overlap.ts'
import { loadSystem } from '../../targets/resolve.ts'
import { chooseRuns } from '../../testing/chosen-runs.ts'
import { testFault } from '../../testing/faults.ts'
import type { Hunt } from './draw.ts'
import { createChooser } from './strategies.ts'

const etcd = await loadSystem({ system: 'etcd' })
const own = { ...testFault(new Scheduler()), origin: { file: 'own.ts', exportName: 'default' }, isOnlyIfNamed: true }
const catalog = { ...etcd.catalog, faults: new Map([...etcd.catalog.faults, ['own', own as never]]) }
const FAILOVER_S = 1.5

const plan = (count: number, given: Partial<Hunt> = {}, failoverS = FAILOVER_S): readonly PlannedEpisode[][] => {
  const hunt: Hunt = { system: 'etcd', backend: 'docker', options: {}, timeLimitS: 20, workload: 'register', ...given }
  const chooser = createChooser({ ...hunt, abilities: Object.keys(abilities) }, { nextSeed: 1 }, catalog, {
    isTimeLimitOpen: true,
  })
  const runs = chooseRuns(chooser, count, ({ schedule }) => ({
    activity: { operations: 9, failoversS: [failoverS], effectiveEpisodes: [...schedule.episodes.keys()] },
  }))
  return runs.map(({ schedule }) => schedule.episodes)
}

/** An episode that lasts until another one is healed, and that other one. */
const listMeetings = (episodes: readonly PlannedEpisode[]) =>
  episodes.flatMap((one) => {
    const other = episodes[Object(one.until).episode]
    return other === undefined ? [] : [[one, other] as const]
  })

const listPartners = (runs: readonly PlannedEpisode[][], name: RegExp): ReadonlySet<string> =>
  new Set(
    runs.flatMap(listMeetings).flatMap(([a, b]) => (name.test(a.fault) ? b.fault : name.test(b.fault) ? a.fault : [])),
  )

const usual = plan(120)

test('a fault of the user meets a partition within three runs, although it declares nothing', () => {
  expect(listPartners(plan(3, { faults: ['partition', 'own'] }), /own/)).toEqual(new Set(['partition']))
})

test.each([/^membership/, /^clock-jump/])('%s meets partitions, pauses and crashes within 30 runs', (name) => {
  expect([...listPartners(usual.slice(0, 30), name)]).toEqual(
    expect.arrayContaining(['partition', 'pause', 'lose-unsynced']),
  )
})

test('an upgrade meets a partition', () => {
  expect(listPartners(plan(12, { faults: ['partition', 'version:upgrade'] }), /version/)).toContain('partition')
})

test('clocks jump in both directions, by less and by more than a failover', () => {
  const jumps = usual
    .slice(0, 12)
    .flatMap(listMeetings)
    .flatMap(([{ fault, plan }]) => (fault === 'clock-jump' ? Object(plan).ms : []))
  const sizes = jumps.map((ms) => Math.abs(ms) / 1000 / FAILOVER_S)
  expect(new Set(jumps.map(Math.sign))).toEqual(new Set([1, -1]))
  expect(new Set(sizes.map((size) => Math.sign(size - 1)))).toEqual(new Set([-1, 0, 1]))
  expect(Math.max(...sizes)).toBeLessThanOrEqual(10)
})

test('a loss of data meets only faults of the same nodes or of clocks, and ends its run', () => {
  const runs = plan(60, { faults: ['wipe', 'damage:truncate', 'partition', 'loss', 'kill', 'pause'], nodes: 3 })
  const isLoss = ({ fault }: PlannedEpisode) => destroysData(catalog.faults.get(fault)!)
  const meetings = runs.flatMap(listMeetings).filter((pair) => pair.some(isLoss))
  expect(meetings.length).toBeGreaterThan(3)
  for (const pair of meetings) expect(JSON.stringify(pair.map((one) => one.plan))).toContain('$last')
  for (const episodes of runs) expect(episodes.slice(0, -2).filter(isLoss)).toEqual([])
})

test('commands take no turn from the faults, and come before, during and after them', () => {
  const faults = ['partition', 'kill']
  const runs = plan(4, { faults: [...faults, 'command:compact'] })
  const isCommand = ({ fault }: PlannedEpisode) => fault === 'command:compact'
  expect(runs.map((episodes) => episodes.filter((one) => !isCommand(one)))).toEqual(plan(4, { faults }))
  const moments = runs
    .flat()
    .filter(isCommand)
    .map(({ when }) => Object(when).on)
  expect(new Set(moments)).toEqual(new Set([undefined, 'installed', 'healed']))
})

test.each([0.5, 30])('each run has a valid schedule if a failover takes %f s', (failoverS) => {
  const faults = [...catalog.faults.keys()].filter((name) => !name.startsWith('request:'))
  expect(plan(60, { faults }, failoverS)).toHaveLength(60)
})
