/** Final reads tell replicas that are late from replicas that lose updates. */
import { expect, test } from 'vitest'
import { testExcuse } from '../checkers/testing/excuses.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { type Call, DefiniteError, type Workload } from '../harness/index.ts'
import deliveries from './deliveries.ts'
import listAppend from './list-append.ts'
import queue from './queue.ts'
import set from './set.ts'
import { runStore, type StoreRun } from './testing/whole-run.ts'

const catalog = await loadCatalog(undefined, ['checkers', 'models', 'systems', 'protocols'])

/** Runs for 1 s with a settling time of 2 s. Without the extra wait of virtual time, it acts as on real time. */
const run = (workload: Workload, open: StoreRun['open'], waits: boolean, promise = 'eventual') =>
  runStore({
    catalog,
    workload,
    promise: promise as never,
    time: 'virtual',
    request: {
      timeLimitS: 1,
      rate: 200,
      concurrency: 6,
      options: { settle: '2s' },
      schedule: { episodes: [], ...(!waits && { extraWait: 'never' }) },
    },
    open,
  })

/** @param countCopied how many of the elements n3 has at a time in s */
const runSet = (countCopied: (atS: number, all: number) => number, waits = false, extra: number[] = []) => {
  const elements: unknown[] = []
  const open: StoreRun['open'] =
    ({ now }) =>
    async ({ f, value }: Call, { node }) => {
      if (f === 'add') elements.push(value)
      if (f === 'add') return value
      if (node !== 'n3') return [...elements]
      return [...elements.slice(0, countCopied(now() / 1000, elements.length)), ...(now() > 2000 ? extra : [])]
    }
  return run(set, open, waits)
}

test('a replica that catches up after many settling times has recovered', async () => {
  expect(await runSet((atS) => 10 * atS)).toMatchObject({ outcome: 'valid', excuses: [{ name: 'late-recovery' }] })
})

test('a replica that still catches up at the upper bound is unknown, unless it invents an element', async () => {
  expect(await runSet((atS) => atS)).toMatchObject({
    outcome: 'unknown',
    reasons: [{ message: expect.stringMatching(/still made progress.*settle=2s/) }],
  })
  expect((await runSet((atS) => atS, false, [-1])).outcome).toBe('violation')
})

test('a replica that ceases to catch up is a violation that names the limit', async () => {
  expect(await runSet((atS, all) => Math.min(10 * atS, all - 1))).toMatchObject({
    outcome: 'violation',
    notes: expect.arrayContaining([expect.stringContaining('settle=2s')]),
  })
})

testExcuse(
  'late-recovery',
  'a replica that flaps between two old states',
  async () => (await runSet((atS) => Math.floor(atS) % 2, true)).outcome,
)

test('only virtual time waits for a replica that makes no progress for minutes', async () => {
  const countCopied = (atS: number, all: number) => (atS < 121 ? 0 : all)
  expect((await runSet(countCopied)).outcome).toBe('violation')
  expect(await runSet(countCopied, true)).toMatchObject({
    outcome: 'valid',
    excuses: [{ detail: expect.stringMatching(/^recovers after 12[0-3] s$/) }],
  })
})

test.each([
  [90, 'valid'],
  [Infinity, 'violation'],
])('a message that is delivered after %s s is %s on virtual time', async (atS, outcome) => {
  const committed = new Map<unknown, unknown[]>()
  const open: StoreRun['open'] =
    ({ now }) =>
    async ({ f, key, value }: Call) => {
      const ids = committed.getOrInsert(key, [])
      if (f === 'read') return { committed: [...ids], delivered: now() < 1000 * atS ? [] : [...ids] }
      const { id, rollsBack } = value as { id: number; rollsBack?: true }
      if (rollsBack) throw new DefiniteError('rolled back')
      ids.push(id)
      return value
    }
  const { excuses = [], ...verdict } = await run(deliveries, open, true, 'at-least-once')
  expect([verdict.outcome, excuses.length]).toEqual([outcome, Number(outcome === 'valid')])
})

test.each([
  [90, 'valid'],
  [Infinity, 'violation'],
])('a queue that hands its first element out after %s s is %s on virtual time', async (atS, outcome) => {
  const elements: unknown[] = []
  const open: StoreRun['open'] =
    ({ now }) =>
    async ({ f, value }: Call) => {
      if (f === 'dequeue') return elements.splice(now() < 1000 * atS ? 1 : 0, 1)[0] ?? null
      elements.push(value)
      return value
    }
  const { excuses = [], ...verdict } = await run(queue, open, true, 'at-least-once')
  expect([verdict.outcome, excuses.length]).toEqual([outcome, Number(outcome === 'valid')])
})

test('a lagging snapshot that catches up on virtual time loses no transaction', async () => {
  const lists = new Map<number, number[]>()
  const open: StoreRun['open'] =
    ({ now }) =>
    async ({ value }: Call) =>
      (value as [string, number, number][]).map(([kind, key, element]) => {
        const list = lists.getOrInsert(key, [])
        if (kind !== 'r') list.push(element)
        const isStale = now() > 1000 && now() < 60_000
        return [kind, key, kind === 'r' ? list.slice(0, isStale ? 0 : undefined) : element]
      })
  expect((await run(listAppend, open, true, 'read-committed')).anomalies).toEqual([])
  lists.clear()
  expect((await run(listAppend, open, false, 'read-committed')).anomalies).toMatchObject([{ type: 'lost-write' }])
})
