import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { tally } from '../../../results/tally.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { planRun } from '../../run/plan.ts'
import { minimizeWith } from '../../testing/minimizer.ts'
import { realTimeStrategy, TRIES_PER_CANDIDATE } from './real-time-passes.ts'
import type { Violation } from './violation.ts'

const catalog = await loadCatalog()
const kill = (name: string, nth: number) => ({
  name,
  at: 2 * nth,
  for: 1,
  fault: 'kill',
  plan: { targets: ['n1'] },
})
const run = planRun(
  {
    system: 'etcd',
    faults: [],
    options: {},
    seed: 1,
    timeLimitS: 16,
    concurrency: 12,
    schedule: { episodes: ['first', 'second', 'third', 'fourth', 'fifth'].map(kill) },
  },
  catalog,
)

const violationOf = (run: RunRecord) => ({ run, calls: [] }) as unknown as Violation

/** Minimizes with a fake system. @param shows whether the nth run shows the anomaly */
const minimize = async (shows: (run: RunRecord, nth: number) => boolean, maxRuns = 1000) => {
  const { smallest, executed } = await minimizeWith(realTimeStrategy, violationOf(run), {
    catalog,
    maxRuns,
    show: (one, nth) => (shows(one, nth) ? violationOf(one) : undefined),
  })
  const { schedule, timeLimitS, concurrency } = smallest.run
  return { faults: schedule.episodes.map(({ name }) => name), timeLimitS, concurrency, executed }
}

const needsThird = ({ schedule, concurrency }: RunRecord): boolean =>
  schedule.episodes.some(({ name }) => name === 'third') && concurrency >= 3

test('removes faults, then shortens the run, then removes clients', async () => {
  const small = await minimize(needsThird)
  expect(small).toMatchObject({ faults: ['third'], timeLimitS: 2, concurrency: 3 })
})

test('a candidate that shows the anomaly in every second run is kept', async () => {
  const small = await minimize((run, nth) => needsThird(run) && nth % 2 === 0)
  expect(small.faults).toEqual(['third'])
})

test('if a violation needs no faults, the first candidate removes all of them', async () => {
  const { faults, executed } = await minimize(() => true)
  expect([faults, executed[0]!.schedule.episodes]).toEqual([[], []])
})

test('each candidate runs at most once per round, and none runs after the time limit', async () => {
  const { executed } = await minimize(() => false)
  const keys = executed.map(({ schedule, timeLimitS, concurrency }) =>
    JSON.stringify([schedule, timeLimitS, concurrency]),
  )
  expect(new Set(tally(keys).values())).toEqual(new Set([TRIES_PER_CANDIDATE]))
  expect((await minimize(() => false, 7)).executed).toHaveLength(7)
})
