/**
 * Runs workloads against stores whose mistakes show only in the final state, or only against the acknowledged updates.
 */
import { describe, expect, test } from 'vitest'
import { unlimited } from '../checkers/core/checker.ts'
import { listAnomalyTypes } from '../checkers/testing/verdicts.ts'
import { collectDefaults } from '../harness/base/define.ts'
import { type Call, type Generator, random, type Workload } from '../harness/index.ts'
import { findLevel } from '../harness/judge/promise.ts'
import { done, milliseconds, phases, stagger, stream, timeLimit } from '../harness/run/generators/index.ts'
import { simulate } from '../harness/run/simulate-calls.ts'
import bank from './bank.ts'
import election from './election.ts'
import listAppend from './list-append.ts'
import longFork from './long-fork.ts'
import removableSet from './removable-set.ts'
import { type InMemoryStore, toStore } from './testing/store.ts'
import { bankStores, listStores, rowStores } from './testing/transaction-stores.ts'
import writeSkew from './write-skew.ts'

const MAIN_MS = 300
const SETTLE_MS = 1000

/** Returns the verdict of each checker. */
const run = async (workload: Workload, claimed: string, invoke: InMemoryStore) => {
  const plan = workload.plan({
    random: random(1),
    threads: 3,
    options: { ...collectDefaults(workload.options), settle: SETTLE_MS },
    claimed,
    level: findLevel(workload, claimed)!,
  })
  const { final = done } = plan
  const readFinalState: Generator = {
    step: (context) => (typeof final === 'function' ? final([]) : final).step(context),
    update: () => readFinalState,
  }
  const main = timeLimit(milliseconds(MAIN_MS), stagger(milliseconds(4), stream(1), plan.generator))
  const history = await simulate<Call>({
    generator: phases(main, readFinalState),
    safe: workload.safe,
    invoke,
    onEvent: (event) => plan.observe?.(event),
  })
  return new Map(Object.entries(plan.checkers).map(([name, check]) => [name, check(history, unlimited)]))
}

/** Returns the types of all anomalies, and `unknown` for each checker without a verdict. */
const judge = async (workload: Workload, claimed: string, invoke: InMemoryStore) =>
  [...(await run(workload, claimed, invoke)).values()].flatMap((verdict) =>
    verdict.valid === 'unknown' ? ['unknown'] : listAnomalyTypes(verdict),
  )

/** From the end of the main phase until `untilMs`, a replica answers that lacks the second half of the calls. */
const withStaleReplica = (create: () => InMemoryStore, untilMs: number): InMemoryStore => {
  const [primary, replica] = [create(), create()]
  return (...request) => {
    const { nowMs } = request[3]
    if (nowMs < MAIN_MS / 2) replica(...request)
    return (nowMs >= MAIN_MS && nowMs < untilMs ? replica : primary)(...request)
  }
}

describe.each([
  ['list-append', listAppend, listStores, 'lost-write'],
  ['long-fork', longFork, rowStores, 'lost-write'],
  ['write-skew', writeSkew, rowStores, 'lost-write'],
  ['bank', bank, bankStores, 'wrong-balance'],
] as const)('%s', (_, workload, stores, anomaly) => {
  const create = () => stores['strict-serializable']!(random(1))

  test('reports transactions that are lost at the end, although stale snapshots are allowed', async () => {
    const store = withStaleReplica(create, Infinity)
    expect(await judge(workload, 'serializable', store)).toEqual([anomaly])
  })

  test('accepts a replica that catches up within the settling time, unless the promise is strict', async () => {
    const lagging = () => withStaleReplica(create, MAIN_MS + SETTLE_MS / 2)
    expect(await judge(workload, 'serializable', lagging())).toEqual([])
    const found = await judge(workload, 'strict-serializable', lagging())
    expect(found.filter((type) => type !== 'unknown')).not.toEqual([])
  })

  test('has no verdict if the lagging replica stops answering before the settling time ends', async () => {
    const lagging = withStaleReplica(create, Infinity)
    const store: InMemoryStore = (...request) =>
      request[3].nowMs > MAIN_MS + SETTLE_MS / 2 ? { afterMs: 1, throws: new Error('down') } : lagging(...request)
    expect(await judge(workload, 'serializable', store)).toEqual(['unknown'])
  })
})

describe('durability', () => {
  /** `isDown` gets the keys of a transaction. The workload writes enough keys for several final reads. */
  const judgeWhile = async (isDown: (keys: readonly number[], isFinal: boolean) => boolean) => {
    const store = rowStores['strict-serializable']!(random(1))
    const verdicts = await run(longFork, 'serializable', (...request) => {
      const keys = (request[0].value as [string, number][]).map(([, key]) => key)
      return isDown(keys, request[3].nowMs >= MAIN_MS) ? { afterMs: 1, throws: new Error('down') } : store(...request)
    })
    return verdicts.get('durability')
  }

  test('has no verdict if no write was acknowledged', async () => {
    expect(await judgeWhile((_, isFinal) => !isFinal)).toMatchObject({ code: 'vacuous' })
  })

  test('has no verdict if no final read succeeds', async () => {
    expect(await judgeWhile((_, isFinal) => isFinal)).toMatchObject({ code: 'no-final-reads' })
  })

  test('has no verdict if the final reads of some keys never succeed', async () => {
    expect(await judgeWhile((keys, isFinal) => isFinal && keys.includes(1))).toMatchObject({
      code: 'no-final-reads',
      stats: { keysRead: expect.toSatisfy((count: number) => count > 10) },
    })
  })

  test('is valid if a final read succeeds at its third attempt', async () => {
    let attempts = 0
    const verdict = await judgeWhile((keys, isFinal) => isFinal && keys.includes(1) && ++attempts < 3)
    expect([verdict?.valid, attempts]).toEqual([true, 3])
  })
})

describe('bank', () => {
  const withEveryTenth = (change: (perform: () => ReturnType<InMemoryStore>) => ReturnType<InMemoryStore>) => {
    const store = bankStores['strict-serializable']!(random(1))
    let transfers = 0
    const changed: InMemoryStore = (...request) =>
      request[0].f === 'transfer' && ++transfers % 10 === 0 ? change(() => store(...request)) : store(...request)
    return judge(bank, 'strict-serializable', changed)
  }

  test('reports a transfer that is dropped or applied twice, although the total is right', async () => {
    expect(await withEveryTenth(() => ({ afterMs: 1 }))).toEqual(['wrong-balance'])
    expect(await withEveryTenth((perform) => [perform(), perform()][0]!)).toEqual(['wrong-balance'])
  })

  test('accepts a transfer of unknown outcome, whether or not it has happened', async () => {
    const timeout = { afterMs: 1, throws: new Error('timeout') }
    expect(await withEveryTenth(() => timeout)).toEqual([])
    expect(await withEveryTenth((perform) => ({ ...perform(), ...timeout }))).toEqual([])
  })
})

describe.each([
  ['knows no leader', { term: 2, leader: null }],
  ['names the leader of an old term', { term: 1, leader: 'n3' }],
])('election, with a node that %s', (_, stale) => {
  const staleUntil = (untilMs: number) =>
    toStore((_, thread, nowMs) => (thread === 2 && nowMs < untilMs ? stale : { term: 2, leader: 'n1' }))

  test('is a violation only if that outlasts the settling time', async () => {
    expect(await judge(election, 'eventual', staleUntil(Infinity))).toEqual(['no-agreed-leader'])
    expect(await judge(election, 'eventual', staleUntil(MAIN_MS + SETTLE_MS / 2))).toEqual([])
  })
})

test('removable-set reports a tombstone that wins over a later add', async () => {
  const createSet = (keepsTombstones: boolean) => {
    const [elements, tombstones] = [new Set<unknown>(), new Set<unknown>()]
    return toStore(({ f, value }) => {
      if (f === 'read') return [...elements]
      if (f === 'add' && !tombstones.has(value)) elements.add(value)
      if (f === 'remove' && elements.delete(value) && keepsTombstones) tombstones.add(value)
      return value
    })
  }
  expect(await judge(removableSet, 'eventual', createSet(false))).toEqual([])
  expect(await judge(removableSet, 'eventual', createSet(true))).toEqual(['lost'])
})
