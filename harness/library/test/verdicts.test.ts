/** What a test may not take for valid, and what it may not blame on the application: whole runs on virtual time. */

import assert from 'node:assert'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../checkers/core/checker.ts'
import { History, type HistoryEvent } from '../../../checkers/core/history/history.ts'
import { createActionsChecker } from '../../../checkers/data-types/invariants/actions.ts'
import { FAILED_ASSERTION } from '../../../checkers/data-types/invariants/calls.ts'
import { createRecoveryChecker } from '../../../checkers/run/recovery.ts'
import { listWorkingActions } from '../../../checkers/run/stopped-actions.ts'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import type { World } from '../../../workloads/testing/mutants/store.ts'
import { runStore } from '../../../workloads/testing/whole-run.ts'
import { Refused } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import { addGivenVariables } from '../../base/secrets.ts'
import { OutcomeTally } from '../../judge/conclusions.ts'
import type { ModelCall } from '../../judge/own-model.ts'
import { withSanitizedEvents } from '../../run/clean-records.ts'
import {
  always,
  defineTest,
  eventually,
  exactlyOnce,
  type InputContext,
  linearizable,
  type TestDefinition,
} from './index.ts'
import { catalog, failIfCalled, judge, NAME, run } from './testing/application.ts'

const act = (): void => {}

describe('the end of a run', () => {
  test('shows an invariant that holds at first, and breaks within the settling time', async () => {
    const create = ({ now }: World) => ({ act, query: () => now() < 8000 })
    expect(await judge(eventually(failIfCalled), create)).toBe('violation: invariant')
  })

  test('waits for an answer that its check cannot read yet', async () => {
    const isDone = eventually<{ done: boolean }, unknown, unknown>(failIfCalled, (job) => job.done)
    const from = (ms: number) => (world: World) => ({
      act,
      query: () => (world.now() > ms ? { done: true } : null),
    })
    expect(await judge(isDone, from(6000))).toBe('valid')
    expect((await run(isDone, from(Infinity))).reasons[0]!.code).toBe('unexpected-answer')
  })

  test('waits for a query that takes longer than an action may', async () => {
    const create = ({ sleep }: World) => ({ act, query: () => sleep(2000).then(() => true) })
    expect(await judge(eventually(failIfCalled), create)).toBe('valid')
  })

  test('shows the one replica that lacks an effect for good', async () => {
    const effects: number[] = []
    const { anomalies } = await run(exactlyOnce('put', failIfCalled), () => ({
      act: (id) => effects.push(id),
      query: (replica) => effects.slice(replica === 'n2' ? 1 : 0),
    }))
    expect(anomalies).toMatchObject([{ type: 'lost', summary: expect.stringMatching(/^asking n2/) }])
  })
})

test.each<[string, (answer: { left: number; ids: number[] }) => unknown, string]>([
  ['throws', ({ left }) => (left < 0 ? assert.fail('oversold') : undefined), 'valid'],
  ['asserts', ({ ids }) => assert.equal(new Set(ids).size, ids.length), 'valid'],
  ['only mentions a throw', ({ left }) => void (left >= 0 && 'throw'), 'unknown'],
  ['reads a missing field', (answer) => Object(answer).isRight, 'unknown'],
])('a check that returns nothing and %s gives its verdict', async (_, check, outcome) => {
  const verdict = await run(always(failIfCalled, check), () => ({
    act,
    query: () => ({ left: 1, ids: [] }),
  }))
  expect(verdict.outcome).toBe(outcome)
})

describe('errors without a fault', () => {
  const failEvery = (nth: number, isInverted = false) => {
    let calls = 0
    return () => (++calls % nth === 0) === isInverted || assert.fail('500')
  }
  const holds = always(failIfCalled)

  test('may be few for an action, but not most', async () => {
    expect(await judge(holds, () => ({ act: failEvery(5), query: () => true }))).toBe('valid')
    expect(await judge(holds, () => ({ act: failEvery(3, true), query: () => true }))).toMatch(
      /^unknown: without any fault, \d+ of \d+ calls of "put" failed, such as: .*500/,
    )
  })

  test('do not show that the system has stopped if the only action has never worked', async () => {
    const create = () => ({ act: () => assert.fail('418'), query: () => true })
    expect(await judge(eventually(failIfCalled), create)).toMatch(/^unknown/)
  })

  test('must be none for a query, and valid runs of a hunt do not outvote them', async () => {
    const valid = await run(holds, () => ({ act, query: () => true }))
    const tally = new OutcomeTally()
    for (const verdict of [valid, valid, await run(holds, () => ({ act, query: failEvery(50) }))])
      tally.add(verdict, 'a seed')
    expect(tally.conclude([])).toMatchObject({ reasons: [{ code: 'unexpected-error' }] })
  })
})

type Answer = (f: string, nowMs: number, node: string) => unknown

/** Runs a test whose calls go to `answer`, and returns its history too. */
const play = async (fields: Partial<TestDefinition>, answer: Answer, hasFault = false) => {
  const events: HistoryEvent[] = []
  const actions = { put: failIfCalled, like: failIfCalled }
  const workload = defineTest({ compose: 'compose.yaml', settle: 2, actions, ...fields })
  const log = withSanitizedEvents({ append: (event) => events.push(event), flush: act, close: act })
  const noop = { held: true, summary: '' }
  const fault = { ...catalog.faults.get('kill')!, needs: [], heal: async () => {} }
  const effects = {
    inject: async () => ({ targets: [], done: {} }),
    observe: async () => noop,
    healed: async () => noop,
  }
  const episodes = hasFault ? [{ at: 0.5, for: 0.1, fault: 'kill', plan: { targets: 'all' } }] : []
  await runStore({
    catalog: { ...catalog, faults: new Map([['kill', { ...fault, ...effects }]]) },
    workload,
    promise: 'invariants' as never,
    time: 'virtual',
    request: { timeLimitS: 1, rate: 50, schedule: { episodes } },
    open:
      ({ now }) =>
      async ({ f }, { node }) =>
        (await answer(f, now(), node)) ?? null,
    onEvent: log.append,
  })
  const context = {
    random: random(1),
    threads: 1,
    options: { settle: 2000 },
    claimed: '',
    level: '',
  }
  const check = (all = events) => workload.plan(context).checkers[`invariant ${NAME}`]!(History.from(all), unlimited)
  return { events, check }
}

describe('an action or a query that stops working', () => {
  const invariants = { [NAME]: eventually(failIfCalled) }
  const stopping =
    (name: string, error: Error): Answer =>
    (f, nowMs) =>
      f !== name || nowMs < 500 || Promise.reject(error)
  const works: Answer = () => true
  const refuses = stopping('put', new Refused('409'))
  const fails = stopping('put', new Error('500'))
  const refusesAt =
    (replica: string): Answer =>
    (f, ms, node) =>
      node !== replica || refuses(f, ms, node)
  const chance = random(1)
  const seldom: Answer = (f) => f !== 'put' || chance.float() < 0.04 || Promise.reject(new Refused('no'))

  const judgeRecovery = async (here: Answer, control?: Answer, fields: Partial<TestDefinition> = {}) => {
    const { events } = await play({ invariants, ...fields }, here, true)
    if (control) {
      const working = listWorkingActions(History.from((await play({ invariants }, control)).events))
      const last = events.at(-1)!
      events.push({ ...last, index: last.index + 1, value: { kind: 'control', working } })
    }
    const verdict = createRecoveryChecker({ isVirtualTime: true })(History.from(events), unlimited)
    return verdict.valid === 'unknown' ? verdict.code : verdict.valid
  }

  test.each<[string, Answer, Answer | undefined, unknown]>([
    ['a leaked lock', refuses, works, false],
    ['a client that never reconnects', fails, works, false],
    ['a query that never works again', stopping(NAME, new Error('500')), works, false],
    ['a lock that one replica has leaked', refusesAt('n2'), works, false],
    ['a new leader', refusesAt('n2'), refusesAt('n1'), true],
    ['a lock that leaks without any fault', refuses, refuses, 'stopped-working'],
    ['an action that seldom succeeds', seldom, seldom, true],
    ['a lock that expires', (f, ms, node) => ms > 40_000 || refuses(f, ms, node), undefined, true],
    ['an error that needs no fault', fails, fails, 'stopped-working'],
    ['a refusal without a control', refuses, undefined, 'stopped-working'],
  ])('is judged by the same run without faults: %s', async (_, here, control, expected) => {
    expect(await judgeRecovery(here, control)).toBe(expected)
  })

  test('is no violation if its inputs come from calls before the faults', async () => {
    const input = ({ calls }: InputContext) => calls[0]?.result ?? null
    const actions = { put: { input, run: failIfCalled } }
    expect(await judgeRecovery(refuses, works, { actions })).toBe('stopped-working')
  })

  test('is not valid if it is refused for good in a run without faults', async () => {
    const { events } = await play({ invariants }, refuses)
    expect(createRecoveryChecker({ isVirtualTime: true })(History.from(events), unlimited)).toMatchObject({
      code: 'stopped-working',
    })
  })

  const runningOut = { put: { run: failIfCalled, mayRunOut: true }, like: failIfCalled }
  const toResult = (judged: unknown) => judged === true
  testExcuse('run-out', 'an action that fails with errors', async () =>
    toResult(await judgeRecovery(fails, works, { actions: runningOut })),
  )
  testExcuse('refusing-replica', 'a lock that a fault has leaked at one replica', async () =>
    toResult(await judgeRecovery(refusesAt('n2'), works)),
  )

  test('may lack its input once the action that it follows has run out', async () => {
    const input = ({ calls }: InputContext) => calls[0]?.result ?? null
    const soldOut: Answer = (f, ms) => f === NAME || ms < 500 || Promise.reject(new Refused('409'))
    const { events } = await play(
      { invariants, actions: { ...runningOut, like: { input, run: failIfCalled } } },
      soldOut,
    )
    expect(createRecoveryChecker({ isVirtualTime: true })(History.from(events), unlimited)).toMatchObject({
      valid: true,
      excuses: [{ name: 'run-out', detail: 'put' }],
    })
  })

  test('fails the test by its assertions', async () => {
    const { events } = await play({}, (_, ms) => ms < 1000 || { [FAILED_ASSERTION]: '1 == 2' })
    const check = createActionsChecker({ actions: ['put', 'like'], writers: ['put', 'like'] })
    expect(check(History.from(events), unlimited)).toMatchObject({
      anomalies: [{ summary: 'put at the end of the run: 1 == 2', time: expect.any(Number) }],
    })
  })

  test('may be refused for good if the test says so, but may not fail', async () => {
    const actions = { put: { run: failIfCalled, mayRunOut: true }, like: failIfCalled }
    expect(await judgeRecovery(refuses, undefined, { actions })).toBe(true)
    expect(await judgeRecovery(fails, undefined, { actions })).toBe('stopped-working')
  })
})

test("the search's run without calls has a verdict", async () => {
  const verdict = await runStore({
    catalog,
    workload: defineTest({ compose: 'compose.yaml', actions: { put: failIfCalled } }),
    promise: 'invariants' as never,
    time: 'virtual',
    request: { timeLimitS: 1, schedule: { episodes: [], calls: [] } },
    open: () => async () => true,
  })
  expect(verdict.outcome).toBe('valid')
})

describe('a run of planned calls', () => {
  const runPlan = (answer: (f: string, nowMs: number) => unknown) =>
    runStore({
      catalog,
      workload: defineTest({ compose: 'compose.yaml', actions: { put: failIfCalled, like: failIfCalled } }),
      promise: 'invariants' as never,
      time: 'virtual',
      request: {
        timeLimitS: 1,
        schedule: { episodes: [], calls: ['put', 'like'].map((f) => ({ at: 0, thread: 0, f, value: 1 })) },
      },
      open:
        ({ now }) =>
        async ({ f }) =>
          (await answer(f, now())) ?? null,
    })

  test('is valid with an excuse if its only call of an action is refused', async () => {
    const verdict = await runPlan((f, nowMs) => f === 'put' || nowMs > 1 || Promise.reject(new Refused('409')))
    expect(verdict).toMatchObject({ outcome: 'valid', excuses: [{ name: 'planned-calls' }] })
  })

  testExcuse('planned-calls', 'an action that is always refused', async () => {
    const verdict = await runPlan((f) => f === 'put' || Promise.reject(new Refused('409')))
    return verdict.outcome
  })
})

test('an effect that never comes proves nothing unless the whole deployment, with each scheduled job, has run', async () => {
  const { events, check } = await play({ invariants: { [NAME]: eventually(failIfCalled) } }, () => false)
  expect(check().valid).toBe(false)
  const omitted = { ...events[0]!, value: { kind: 'omitted', parts: ['post_start of web'] } }
  expect(check(events.with(0, omitted))).toMatchObject({
    reason: expect.stringContaining('left out post_start of web'),
  })
  const last = events.findLastIndex(({ type }) => type === 'invoke')
  events.splice(last, 0, events[last]!)
  const judgeWith = (ended?: object) => {
    const value = { kind: 'scheduled-job', node: 'mailer', ended }
    events[last] = { ...events[0]!, time: events[last + 1]!.time, value }
    return check(events.map((event, index) => ({ ...event, index })))
  }
  const unknown = { valid: 'unknown', reason: expect.stringContaining('mailer had not run') }
  expect(judgeWith()).toMatchObject(unknown)
  expect(judgeWith({ hasSucceeded: false, upMs: 10 })).toMatchObject(unknown)
  expect(judgeWith({ hasSucceeded: true, upMs: 6_000_000 })).toMatchObject(unknown)
  expect(judgeWith({ hasSucceeded: true, upMs: 10 }).valid).toBe(false)
  const other = { ...events[last]!, value: { ...Object(events[last]!.value), node: 'export' } }
  events.splice(last + 1, 0, other)
  expect(judgeWith({ hasSucceeded: true, upMs: 10 })).toMatchObject({
    reason: expect.stringContaining('after the other jobs'),
  })
})

test('a check judges the true value of a secret, which the history masks', async () => {
  const answer = () => ({ access_token: 'marker-0123456789abcdef' })
  for (const start of ['marker', '***']) {
    const invariant = always('put', (result) => Object(result).access_token.startsWith(start))
    const { events, check } = await play({ invariants: { [NAME]: invariant } }, answer)
    expect(JSON.stringify(events)).not.toContain('marker')
    expect(check().valid).toBe(start === 'marker')
  }
})

test('a key function gets the true value of a field whose name sounds secret', async () => {
  const effects: string[] = []
  const input = ({ id }: InputContext) => ({ token: `MARKER-0123456789-${id}` })
  const once = exactlyOnce('put', failIfCalled, ({ token }: { token: string }) => token.toLowerCase())
  const fields = { actions: { put: { input, run: failIfCalled } }, invariants: { [NAME]: once } }
  const answer: Answer = (f) => (f === NAME ? [...effects] : effects.push(`marker-0123456789-${effects.length + 1}`))
  const { events, check } = await play(fields, answer)
  expect(JSON.stringify(events)).not.toContain('MARKER')
  expect(check().valid).toBe(true)
})

test('a key function may add the value of a variable to an input that has none', async () => {
  const tenant = 'tenant-7f3a9c21'
  addGivenVariables({ TENANT: tenant })
  const effects: string[] = []
  const once = exactlyOnce('put', failIfCalled, (id: number) => `${tenant}/${id}`)
  const input = ({ id }: InputContext) => id
  const fields = { actions: { put: { input, run: failIfCalled } }, invariants: { [NAME]: once } }
  const answer: Answer = (f) => (f === NAME ? [...effects] : effects.push(`${tenant}/${effects.length + 1}`))
  const { events, check } = await play(fields, answer)
  expect(JSON.stringify(events)).not.toContain(tenant)
  expect(check().valid).toBe(true)
})

test.each([
  ['marker', true],
  ['***', false],
])('a model that expects a token to begin with %s judges its true value', async (start, valid) => {
  const step = (state: null, { result }: ModelCall) =>
    Object(result).token?.startsWith(start) !== false && { state, result }
  const invariants = { [NAME]: linearizable(['put'], { init: null, step }) }
  const { events, check } = await play({ invariants }, () => ({ token: 'marker-0123456789abcdef' }))
  expect(JSON.stringify(events)).not.toContain('marker')
  expect(check().valid).toBe(valid)
})

test('a check that reads a variable of the actions has no verdict', async () => {
  const define = (acknowledged: number[]) => ({
    actions: { put: (_: unknown, id: unknown) => void acknowledged.push(id as number) },
    invariants: {
      [NAME]: eventually(
        () => [],
        () => acknowledged.length === 0,
      ),
    },
  })
  // As in a real run, the actions and the checker have their own copies of the test.
  const { protocol } = defineTest({ compose: 'compose.yaml', ...define([]) })
  const client = await protocol.clients.action!({ setup: { seed: 1 } } as never)
  const { signal } = new AbortController()
  const { check } = await play(define([]), (f) => client.invoke({ f, value: 1 }, signal))
  expect(check()).toMatchObject({ valid: 'unknown', code: 'shared-state' })
})
