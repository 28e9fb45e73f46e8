/** What a hunt learns about a program, and the rounds that it plans from that. */
import { expect, onTestFinished, test, vi } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { backends } from '../../backends/index.ts'
import type { Recording } from '../../plugin/recording.ts'
import { aimsAtLeader } from '../../run/schedule/targets.ts'
import { loadSystem } from '../../targets/resolve.ts'
import { chooseRuns } from '../../testing/chosen-runs.ts'
import { findAbilities } from '../loop/abilities.ts'
import type { Hunt } from './draw.ts'
import { PairDealer } from './pairs.ts'
import { createChooser } from './strategies.ts'

const target = await loadSystem({
  system: 'node',
  userSystem: { program: process.execPath, workload: 'lin-kv' },
})
const building = { progress: () => {}, signal: new AbortController().signal }
const hunt: Hunt = {
  ...target.spec,
  backend: 'virtual-time',
  options: {},
  timeLimitS: 20,
  abilities: await findAbilities(target, backends['virtual-time'], undefined, building),
}

const SYNC = { type: 'sync', node: 'n0', call: 'fsync', file: 'log', changes: [], at: 1 }
const WRITE = { type: 'unsynced', node: 'n0', changes: [{}], at: 1 }

interface Seen {
  readonly leaderChanges?: number
  readonly events?: readonly object[]
  readonly failoverS?: number
  /** A fault that never takes effect. */
  readonly missing?: string
}

/** Plans the rounds of a program whose runs show these things. */
const plan = ({ events = [], failoverS = 1.5, missing, ...leaders }: Seen, count = 100, given: Partial<Hunt> = {}) => {
  const chooser = createChooser({ ...hunt, ...given }, { nextSeed: 1 }, target.catalog, { isTimeLimitOpen: true })
  const all = chooseRuns(chooser, count, ({ schedule }) => ({
    activity: {
      operations: 9,
      failoversS: [failoverS],
      effectiveEpisodes: schedule.episodes.flatMap(({ fault }, nth) => (fault === missing ? [] : nth)),
      ...leaders,
    },
    cost: { systemCalls: 1e5, boots: 0, restores: 1 },
    recording: { calls: [], events } as Recording,
  }))
  return { runs: all.filter(({ strategy }) => strategy === 'rounds'), learned: chooser.summarize().learned.join('; ') }
}

const listFaults = (runs: readonly RunRecord[]) => [...new Set(runs.flatMap(({ faults }) => faults))]

test('the first round isolates the leader until another node leads, and the second waits for its end', () => {
  const { nodes, schedule } = plan({ leaderChanges: 1 }, 5).runs[0]!
  expect([nodes, schedule.load]).toEqual([3, 'bursts'])
  expect(schedule.episodes.slice(0, 2)).toMatchObject([
    { plan: { shape: 'isolate', targets: 'leader' }, until: { on: 'leader-change' } },
    { when: { on: 'healed', episode: 0 } },
  ])
})

test('a node crashes while its disk is slow', () => {
  const crashes = plan({ leaderChanges: 1, events: [SYNC] }).runs.flatMap(({ schedule: { episodes } }) =>
    episodes.filter(({ fault, when }, nth) => {
      const slow = episodes[nth - 1]
      if (fault !== 'lose-unsynced' || slow?.fault !== 'disk-slow' || !slow.when) return false
      return Object(when).episode === Object(slow.when).episode && when!.plus! < slow.when.plus! + slow.for
    }),
  )
  expect(crashes.length).toBeGreaterThan(0)
})

test.each([
  ['none', 1],
  ['reorder', 6],
])('if the fault %s never takes effect, a round with reorder is played %i times', (missing, times) => {
  // Pairs would bring further rounds with it.
  const withoutPairs = vi.spyOn(PairDealer.prototype, 'choose').mockReturnValue(undefined)
  onTestFinished(() => withoutPairs.mockRestore())
  const { runs } = plan({ leaderChanges: 1, missing }, 50, {
    faults: ['reorder', 'partition', 'pause', 'kill'],
    abilities: [...hunt.abilities!, 'processes'],
    nodes: 3,
  })
  const episodes = runs.slice(0, 16).flatMap(({ schedule }) => schedule.episodes)
  expect(episodes.filter(({ fault }) => fault === 'reorder')).toHaveLength(times)
})

test.each([0.5, 4, 30])('each seed gives a valid schedule if a failover takes %f s', (failoverS) => {
  for (const leaders of [{}, { leaderChanges: 1 }])
    expect(plan({ ...leaders, events: [SYNC], failoverS }, 130).runs.length).toBeGreaterThan(80)
})

test('if the traffic shows no leader, later runs name nodes and keep their clients busy', () => {
  const { runs, learned } = plan({}, 20)
  expect(runs.slice(1).filter(({ schedule }) => aimsAtLeader(schedule) || schedule.load)).toEqual([])
  expect(learned).toContain('the traffic shows no leader')
})

test.each([
  ['syncs files', [WRITE, SYNC], true, 'also got restarts'],
  ['only writes files', [WRITE], false, 'never sync'],
  ['has no files', [], false, 'keep no files'],
])('a program that %s is restarted only if it syncs', (_, events, isRestarted, phrase) => {
  const { runs, learned } = plan({ leaderChanges: 1, events }, 40)
  expect(['kill', 'lose-unsynced'].map((fault) => listFaults(runs).includes(fault))).toEqual([isRestarted, isRestarted])
  expect(learned).toContain(phrase)
})

test('a hunt with a performance goal keeps its load even, and adds no latency to its rounds', () => {
  for (const { schedule, faults } of plan({ leaderChanges: 1 }, 7, { expectAvailability: 0.5 }).runs.slice(0, 1))
    expect([schedule.load, faults.includes('slow')]).toEqual([undefined, false])
})
