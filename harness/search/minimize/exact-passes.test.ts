import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { planRun } from '../../run/plan.ts'
import { minimizeWith } from '../../testing/minimizer.ts'
import { exactStrategy } from './exact-passes.ts'
import { withCalls, withEpisodes } from './reductions.ts'
import type { Violation } from './violation.ts'

const catalog = await loadCatalog()
const planned = planRun({ system: 'etcd', workload: 'register', options: {}, seed: 1, nodes: 3, faults: [] }, catalog)

/**
 * Minimizes a run of 200 writes, `gapS` seconds apart. The writes of 40 and 41 form the proof. Returns the values that
 * remain.
 */
const minimize = async (
  gapS: number,
  maxRuns: number,
  shows: (values: readonly unknown[], seed: number) => boolean,
) => {
  const valuesOf = (run: RunRecord) => run.schedule.calls!.map(({ value }) => value)
  const toViolation = (run: RunRecord) => {
    const calls = run.schedule.calls!.map((call) => ({ ...call, index: call.value }))
    return {
      run,
      calls,
      executed: [],
      anomaly: { ops: [40, 41] },
    } as unknown as Violation
  }
  const writes = Array.from({ length: 200 }, (_, value) => ({
    at: value * gapS,
    thread: value % 5,
    f: 'write',
    key: 0,
    value,
  }))
  const { smallest } = await minimizeWith(exactStrategy, toViolation(withCalls(planned, writes)), {
    catalog,
    maxRuns,
    show: (one) => {
      const values = valuesOf(one)
      return values.includes(40) && values.includes(41) && shows(values, one.seed) ? toViolation(one) : undefined
    },
  })
  return valuesOf(smallest.run)
}

test('drops the calls after the proof within a few runs', async () => {
  expect(await minimize(0.1, 6, (values) => values.includes(0))).toHaveLength(42)
})

test('tries other seeds for a race before it spends its runs on large candidates', async () => {
  const shows = (values: readonly unknown[], seed: number) => values.length === 200 || seed !== 1
  expect((await minimize(0.005, 12, shows)).length).toBeLessThanOrEqual(10)
})

test('cuts off the end of a long run with one fault if only a final read shows the anomaly', async () => {
  const calls = Array.from({ length: 480 }, (_, value) => ({
    at: value / 5,
    thread: 0,
    f: 'write',
    value,
  }))
  const toViolation = (run: RunRecord) =>
    ({
      run,
      calls: run.schedule.calls,
      executed: { executed: [] },
      anomaly: { ops: [] },
    }) as unknown as Violation
  const slowed = withEpisodes(withCalls(planned, calls), [{ at: 0, for: 96, fault: 'pause', plan: { targets: 'all' } }])
  const { smallest } = await minimizeWith(exactStrategy, toViolation(slowed), {
    catalog,
    maxRuns: 3,
    show: (run) =>
      run.schedule.episodes.length > 0 && run.schedule.calls![32]?.value === 32 ? toViolation(run) : undefined,
  })
  expect(smallest.run.schedule.calls).toHaveLength(60)
})

/** Five writes a second for 20 s. */
const steadyWrites = Array.from({ length: 100 }, (_, value) => ({
  at: value / 5,
  thread: 0,
  f: 'write',
  key: 0,
  value,
}))

/** A run of 20 s with ten partitions. It shows the anomaly if `shows` says so; `ops` are the calls of its proof. */
const minimizeRounds = (ops: readonly number[], maxRuns: number, shows: (run: RunRecord) => boolean) => {
  const plan = { shape: 'isolate', targets: 'leader' }
  const cuts = Array.from({ length: 10 }, (_, nth) => ({
    at: 0.5 + 2 * nth,
    for: 1,
    fault: 'partition',
    plan,
  }))
  const toViolation = (run: RunRecord) => {
    const numbered = run.schedule.calls!.map((call) => ({ ...call, index: call.value }))
    return {
      run,
      calls: numbered,
      executed: { executed: [] },
      anomaly: { ops },
    } as unknown as Violation
  }
  const found = toViolation(withEpisodes(withCalls(planned, steadyWrites), cuts))
  return minimizeWith(exactStrategy, found, {
    catalog,
    maxRuns,
    show: (one) => (shows(one) ? toViolation(one) : undefined),
  })
}

/** The luck of this run ends if anything in its first 7 s changes. */
const hasBeginning = ({ schedule: { calls, episodes } }: RunRecord): boolean =>
  calls!.filter(({ at }) => at <= 7).length === 36 && episodes.filter(({ at }) => at! <= 7).length === 4

test.each([
  ['the proof', [30, 35], 1],
  ['bisection', [], 4],
])('cuts off the end of a lucky run first, as far as %s allows', async (_, ops, maxRuns) => {
  const { smallest } = await minimizeRounds(ops, maxRuns, hasBeginning)
  expect(smallest.run.schedule.episodes).toHaveLength(4)
  expect(smallest.calls.length).toBeLessThan(40)
})

test('tries all calls without faults early', async () => {
  const { smallest } = await minimizeRounds([30, 35], 5, ({ schedule }) => schedule.calls!.length >= 36)
  expect(smallest.run.schedule.episodes).toEqual([])
})

test('claims that a run needs all its faults only if it has tried it without each', async () => {
  expect((await minimizeRounds([30, 35], 3, hasBeginning)).needsAllFaults).toBe(false)
  const { needsAllFaults, executed } = await minimizeRounds([30, 35], 100, hasBeginning)
  expect(needsAllFaults).toBe(true)
  expect(executed.slice(-4).map(({ schedule }) => schedule.episodes.length)).toEqual([3, 3, 3, 3])
})

test('ends a run at its crash before it tries anything else', async () => {
  const toViolation = (run: RunRecord) =>
    ({
      run,
      calls: run.schedule.calls,
      executed: { executed: [] },
      anomaly: { ops: [], time: 3e9 },
      result: {},
    }) as unknown as Violation
  const found = toViolation(withEpisodes(withCalls(planned, steadyWrites), []))
  const { smallest } = await minimizeWith(exactStrategy, found, {
    catalog,
    maxRuns: 1,
    show: toViolation,
  })
  expect(smallest.calls.map(({ value }) => value)).toEqual([6, 7, 8, 9, 10, 11, 12, 13, 14, 15])
})
