/** Runs each session promise against stores that keep exactly one of them, with sessions that move. */
import { describe, expect, test } from 'vitest'
import { implies, sessionGuarantees } from '../checkers/shared/promises.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { type Call, type ConsistencyModel, type HistoryEvent, Refused } from '../harness/index.ts'
import type { RunRequest } from '../harness/run/request.ts'
import { createSessionStore, guaranteesByPromise, MAX_LAG_MS } from './testing/session-stores.ts'
import { runStore, type StoreRun } from './testing/whole-run.ts'

const catalog = await loadCatalog()

const OPTIONS: Readonly<Record<string, RunRequest['options']>> = {
  set: { 'adds-per-read': '2' },
  sessions: { keys: '5', 'ops-per-key': '8' },
}

const run = (
  name: string,
  kept: string,
  promise: string,
  request: Partial<RunRequest> = {},
  more: Partial<StoreRun> = {},
) =>
  runStore({
    catalog,
    workload: catalog.workloads.get(name)!,
    promise: promise as ConsistencyModel,
    time: 'virtual',
    open: (world) => createSessionStore(world, guaranteesByPromise[kept]!),
    request: {
      timeLimitS: name === 'set' ? 2 : 4,
      rate: 100,
      concurrency: 5,
      options: OPTIONS[name] ?? {},
      ...request,
    },
    ...more,
  })

/** A short run may miss a rare anomaly, so this goes on with the next seeds. */
const runUntilBroken = async (name: string, kept: string, promise: string, request: Partial<RunRequest> = {}) => {
  for (let seed = 1; ; seed++) {
    const verdict = await run(name, kept, promise, { ...request, seed })
    if (verdict.outcome !== 'valid' || seed === 40) return verdict
  }
}

const promises = ['causal', ...sessionGuarantees] as const

describe.each(Object.keys(guaranteesByPromise))('a store that keeps exactly %s', (kept) => {
  test.each(['sessions', 'set'])('passes the promises that this implies, and fails the others: %s', async (name) => {
    const isKept = (promise: ConsistencyModel): boolean =>
      implies(kept, promise) || (name === 'set' && kept.startsWith('causal'))
    const found: Record<string, string> = {}
    for (const promise of promises) {
      const request = { sessions: 'moving' } as const
      const verdict = isKept(promise) ? run(name, kept, promise, request) : runUntilBroken(name, kept, promise, request)
      found[promise] = (await verdict).outcome
    }
    expect(found).toEqual(Object.fromEntries(promises.map((one) => [one, isKept(one) ? 'valid' : 'violation'])))
  })

  test.each(['register', 'read-write'])('passes that promise: %s', async (name) => {
    expect((await run(name, kept, kept)).outcome).toBe('valid')
  })
})

describe.each(['sessions', 'register', 'read-write'])('the workload %s', (name) => {
  test.each(['read-your-writes', 'monotonic-reads'])(
    'moves sessions to test %s, unless they are sticky',
    async (promise) => {
      expect((await runUntilBroken(name, 'eventual', promise)).anomalies[0]?.rule).toBe(promise)
      expect((await run(name, 'eventual', promise, { sessions: 'sticky' })).outcome).toBe('valid')
    },
  )

  test('holds the replicas to the bound of bounded staleness', async () => {
    const judge = async (bound: string) =>
      (await run(name, 'eventual', `bounded-staleness:${bound}`)).anomalies[0]?.rule
    expect((await run(name, 'eventual', `bounded-staleness:${MAX_LAG_MS + 1}ms`)).outcome).toBe('valid')
    expect([await judge('50ms'), await judge('2-versions')]).toEqual(['too-stale', 'too-stale'])
  })
})

test('replicas that disagree for ever keep PRAM, but not eventual consistency', async () => {
  expect((await run('sessions', 'pram', 'eventual')).outcome).toBe('violation')
})

test.each([
  ['causal', {}, 1],
  ['causal', { sessions: 'moving' }, 3],
  ['pram', { placement: 'together' }, 3],
] as const)('under %s with %j, a session uses %i nodes', async (promise, request, count) => {
  const events: HistoryEvent[] = []
  await run('sessions', promise, promise, request, { onEvent: (event) => void events.push(event) })
  const sessions = Map.groupBy(events, ({ process }) => process).values()
  expect(Math.max(...sessions.map((own) => new Set(own.map(({ node }) => node)).size))).toBe(count)
})

test('a run that has not tested the rule of its promise is unknown', async () => {
  // Every third call is a read, so with six clients in turn, no reader ever adds.
  const { outcome, reasons } = await run('set', 'causal', 'writes-follow-reads', { concurrency: 6 })
  expect([outcome, reasons.map(({ code }) => code)]).toEqual(['unknown', expect.arrayContaining(['rule-not-tested'])])
})

test.each(['pram', 'bounded-staleness:1s'])(
  'refusals that do not name the value leave %s a verdict',
  async (promise) => {
    const open: StoreRun['open'] = (world) => {
      const store = createSessionStore(world, guaranteesByPromise[promise] ?? {})
      return (call: Call, caller) =>
        Promise.resolve(store(call, caller)).catch((error: unknown) => {
          throw error instanceof Refused ? new Refused(call.value) : error
        })
    }
    expect((await run('register', 'eventual', promise, {}, { open })).outcome).toBe('valid')
  },
)
