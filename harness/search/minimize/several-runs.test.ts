import { expect, test } from 'vitest'
import { huntFactory, simulateSeed } from '../../testing/trials.ts'
import { minimizeSeveralRuns } from './several-runs.ts'
import { measureRunSize } from './size.ts'
import type { Violation } from './violation.ts'

const hunt = huntFactory('raft', 3)({ bug: 'RA3' }, { workload: 'register' })
const violations: Violation[] = []
for (const seed of [26, 24, 25, 37]) violations.push((await simulateSeed(hunt, seed)).findViolation('stale-read')!)
const found = violations[0]!

/** Returns a function that finds the next run with the same anomaly. */
const following = () => {
  const others = violations.slice(1)
  return async () => others.shift()
}

/** Fakes a minimized run with this many calls and faults. */
const cut = async (found: Violation, operations: number, faults = 0): Promise<Violation> => {
  const { run, calls } = found
  const episodes = Array.from({ length: faults }, () => run.schedule.episodes[0]!)
  const small = { ...run, schedule: { ...run.schedule, episodes } }
  return {
    ...found,
    run: small,
    calls: calls.slice(0, operations).map((call) => ({ ...call, thread: 0 })),
  }
}

test('if one run stays large, other runs with the same violation are minimized until one is small', async () => {
  const sizes = [40, 15, 30, 8, 1]
  const tried: Violation[] = []
  const { first, smallest } = await minimizeSeveralRuns(found, {
    now: () => 0,
    limitMs: 1000,
    shrink: (large) => cut(large, sizes[tried.length - 1]!),
    findNext: following(),
    progress: (large) => tried.push(large),
  })
  expect(measureRunSize(smallest)).toMatchObject({ operations: 8, episodes: 0, clients: 1 })
  expect(tried).toHaveLength(4)
  expect(first).toBe(tried[3])
  expect(tried[0]).toBe(found)
  for (const { anomaly } of tried) expect(anomaly.type).toBe(found.anomaly.type)
  expect(new Set(tried.map(({ run }) => run.seed)).size).toBe(4)
})

test('each run gets part of the time, and the smallest result is returned', async () => {
  let now = 0
  const untils: number[] = []
  const { smallest } = await minimizeSeveralRuns(found, {
    now: () => now,
    limitMs: 900,
    shrink: (trial, until) => {
      untils.push(until)
      now = until
      return cut(trial, 20 + untils.length)
    },
    findNext: following(),
    progress: () => {},
  })
  expect(untils).toEqual([300, 600, 900])
  expect(smallest.calls).toHaveLength(21)
})

test('a run with few operations but many faults does not count as small', async () => {
  const sizes = [
    [9, 7],
    [20, 0],
    [2, 6],
  ] as const
  let nth = 0
  const { smallest } = await minimizeSeveralRuns(found, {
    now: () => nth,
    limitMs: 3,
    progress: () => nth++,
    findNext: following(),
    shrink: (trial) => {
      const [operations, faults] = sizes[nth - 1]!
      return cut(trial, operations, faults)
    },
  })
  expect(nth).toBe(3)
  expect(measureRunSize(smallest)).toMatchObject({ operations: 20, episodes: 0 })
})

test('if there is no other run, the first one gets the remaining time', async () => {
  const { first, smallest } = await minimizeSeveralRuns(found, {
    now: () => 0,
    limitMs: 2,
    progress: () => {},
    shrink: (large, until) => cut(large, until === 2 ? 20 : 40),
    findNext: async () => undefined,
  })
  expect(first).toBe(found)
  expect(smallest.calls).toHaveLength(20)
})
