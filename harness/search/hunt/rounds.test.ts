/** What a hunt learns about a program, and the rounds that it plans from that. */
import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { backends } from '../../backends/index.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { Recording } from '../../plugin/recording.ts'
import { checkSchedule } from '../../run/schedule/check.ts'
import { aimsAtLeader } from '../../run/schedule/targets.ts'
import { loadSystem } from '../../targets/resolve.ts'
import { chooseRuns } from '../../testing/chosen-runs.ts'
import { findAbilities } from './abilities.ts'
import type { Hunt } from './draw.ts'
import { FullRunPlanner } from './full-runs.ts'
import { isReplicated } from './knowledge.ts'
import { generateRounds } from './rounds.ts'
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

/** Plans runs of a program whose full runs show these things. It leaves out the first, which cannot know them. */
const plan = (seen: { leaderChanges?: number; events?: readonly object[]; failoverS?: number }, count = 100) => {
  const chooser = createChooser(hunt, { nextSeed: 1 }, target.catalog, { isTimeLimitOpen: true })
  const { events = [], failoverS = 1.5, ...leaders } = seen
  const activity = { operations: 9, failoversS: [failoverS], faults: {}, ...leaders }
  const all = chooseRuns(chooser, count, () => ({ activity, recording: { calls: [], events } as Recording }))
  const runs = all.filter(({ strategy }) => strategy !== 'configurations').slice(1)
  const rounds = runs.filter(({ strategy }) => strategy === 'rounds')
  return { runs, rounds, learned: chooser.summarize().learned.join('; ') }
}

const listFaults = (runs: readonly RunRecord[]) => [...new Set(runs.flatMap(({ faults }) => faults))]

test('the second full run isolates one leader after another, on three nodes and with some latency', () => {
  const { nodes, schedule } = plan({ leaderChanges: 1 }, 4).runs[0]!
  const [latency, ...cuts] = schedule.episodes
  expect([nodes, schedule.load, latency!.fault]).toEqual([3, 'bursts', 'slow'])
  expect(cuts.length).toBeGreaterThanOrEqual(7)
  for (const cut of cuts) expect([cut.plan, cut.for > 1.5]).toEqual([{ shape: 'isolate', targets: 'leader' }, true])
})

const withLeaderAndFiles = plan({ leaderChanges: 1, events: [SYNC] }, 300)

test('follow-ups hit the same node, the new leader, and the node that handles a rare message', () => {
  const { rounds } = withLeaderAndFiles
  const episodes = rounds.flatMap(({ schedule }) => schedule.episodes).map((one) => JSON.stringify(one))
  for (const form of [/"kill".*\$last/, /leader-change.*"pause".*\$node/, /"rare".*"lose-unsynced"/, /"disk-error"/])
    expect(
      episodes.some((one) => form.test(one)),
      `${form}`,
    ).toBe(true)
})

test.each([0.5, 4, 30])('each seed gives a valid schedule if a failover takes %f s', (failoverS) => {
  for (const leaders of [{}, { leaderChanges: 1 }]) {
    // Whole runs are slow to plan, and `strategies.test.ts` plans their other kinds of schedule.
    const { runs } = plan({ ...leaders, events: [SYNC], failoverS }, 40)
    expect(runs.length).toBeGreaterThan(30)
    const planner = new FullRunPlanner(hunt, target.catalog, true)
    const activity = { operations: 9, failoversS: [failoverS], ...leaders }
    planner.knowledge.learn(planner.planSurvey(1) as RunRecord, activity, { calls: [], events: [SYNC] } as Recording)
    for (let nth = 0; nth < 200; nth++) {
      const request = planner.describeRun(nth, nth % 6 === 5 ? 5 : 3)
      expect(() => checkSchedule('rounds', generateRounds(request, nth), request)).not.toThrow()
    }
  }
})

test('some runs of a program with files restart no node, and deliver a rare message late', () => {
  const { rounds } = withLeaderAndFiles
  const calm = rounds.filter(({ faults }) =>
    faults.every((name) => ['partition', 'pause', 'slow', 'loss'].includes(name)),
  )
  expect(calm.length).toBeGreaterThan(rounds.length / 5)
  const isLate = ({ aim, plan }: PlannedEpisode) => aim !== undefined && 'rare' in aim && Object(plan).hold
  expect(calm.some(({ schedule }) => schedule.episodes.some(isLate))).toBe(true)
})

test('if the traffic shows no leader, later runs name nodes and keep their clients busy', () => {
  const { runs, learned } = plan({})
  expect(runs.filter(({ schedule }) => aimsAtLeader(schedule) || schedule.load)).toEqual([])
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
  const planner = new FullRunPlanner({ ...hunt, expectAvailability: 0.5 }, target.catalog)
  const [survey, rounds] = [planner.planSurvey(1), planner.planRounds(2)] as RunRecord[]
  expect([survey!.schedule.load, rounds!.schedule.load, rounds!.faults]).toEqual([undefined, undefined, ['partition']])
})

test('workers with a database and a single server are not replicas', async () => {
  const { systems } = await loadCatalog()
  const judge = (name: string, nodes?: number) => isReplicated({ ...hunt, ...(nodes && { nodes }) }, systems.get(name)!)
  expect([judge('etcd'), judge('garage'), judge('etcd', 1), judge('dbos', 3)]).toEqual([true, true, false, false])
})
