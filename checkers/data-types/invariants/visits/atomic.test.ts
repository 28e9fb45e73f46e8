/** Judges mutants by the references of a correct application, in which a team has a unique name and an owner. */
import { expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import { History, type HistoryEvent } from '../../../core/history/history.ts'
import { testExcuse } from '../../../testing/excuses.ts'
import { type AtomicSettings, createAtomicChecker, judgeVisit } from './atomic.ts'
import { listOrders, toSerialCalls, type View } from './orders.ts'
import type { ReferenceResult } from './references.ts'
import { type ReferenceRequest, SHIFTED_SEED } from './variants.ts'

const SETTINGS = { name: 'reads', steps: ['create', 'ping'], ignore: [], allow: [] }
const team = (id: number, owner: string | null = 'ada') => ({ id, owner })

const nameVariant = ({ seedOffset, pausesS }: ReferenceRequest): string =>
  seedOffset === SHIFTED_SEED ? 'shifted' : pausesS.includes(0) ? 'hurried' : pausesS[0]! < 1 ? 'plain' : 'slow'

const runInTurn = ({ calls, seedOffset }: ReferenceRequest): View => {
  const id = seedOffset === SHIFTED_SEED ? 1001 : 1
  const first = calls.findIndex(({ f }) => f === 'create')
  const answers = calls.map(({ f }, nth) =>
    f === 'ping' ? { status: 200 } : nth === first ? { status: 201, body: id } : { status: 422 },
  )
  return {
    answers: answers.map((answer) => ({ ...answer, isOk: answer.status < 400 })),
    reads: { teams: { status: 200, body: first < 0 ? [] : [team(id)] } },
  }
}

const observe = (value: object) => ({ process: 'nemesis', type: 'info', f: 'observe', value })
const toHistory = (events: readonly { process?: unknown; tookS?: number }[]) => {
  let time = 0
  return History.from(
    events.map(({ tookS = 0, ...event }, index) => {
      time += 1 + 1e9 * tookS
      return { ...event, index, time } as HistoryEvent
    }),
  )
}

/** @param script `0 create` begins a call of process 0, and `0 201 7` ends it with a status and a body */
const toEvents = (script: string, teams: readonly object[]): object[] => {
  const open = new Map<string, string>()
  const events = script.split(', ').flatMap((line): object[] => {
    if (line === 'fault') return FAULT
    if (line === '3 s') return [{ ...observe({ kind: 'note' }), tookS: 3 }]
    if (line === 'hold') return [{ ...FAULT[0], value: { phase: 'inject', episode: 1, effects: { onlyDelays: true } } }]
    const [client = '', word = '', body] = line.split(' ')
    const [process, status, f] = [Number(client), Number(word), open.get(client)]
    open.set(client, word)
    if (!status) return [{ process, type: 'invoke', f: word, value: null }]
    if (status >= 500 || body === 'cut') return [{ process, type: 'info', f, value: null, error: word }]
    return [{ process, type: status < 400 ? 'ok' : 'fail', f, value: { status, ...(body && { body: Number(body) }) } }]
  })
  const read = { process: 9, type: 'invoke', f: 'reads', value: null }
  const answer = { ...read, type: 'ok', value: { teams: { status: 200, body: teams } } }
  return [...events, observe({ kind: 'phase', phase: 'final' }), read, answer, observe({ kind: 'phase', phase: 'end' })]
}

const FAULT = [{ ...observe({ phase: 'inject', episode: 1 }), f: 'kill' }]

const judge = (
  script: string,
  teams: readonly object[],
  options: Partial<AtomicSettings> = {},
  run: (request: ReferenceRequest) => ReferenceResult = runInTurn,
) => {
  const [events, settings] = [toEvents(script, teams), { ...SETTINGS, ...options }]
  const judging = judgeVisit(toHistory(events), settings)
  for (let next = judging.next(); !next.done; next = judging.next(run(next.value)))
    events.push(observe({ kind: 'reference', request: next.value, result: run(next.value) }))
  return createAtomicChecker(settings)(toHistory(JSON.parse(JSON.stringify(events))), unlimited)
}

const RACE = '0 create, 1 create, 1 201 2, 0 201 1'

test.each([
  ['the later call wins', '0 create, 1 create, 1 201 2, 0 422', [team(2)]],
  ['both calls report a conflict', '0 create, 1 create, 1 409, 0 409', []],
  ['the loser gets an error', '0 create, 1 create, 1 500, 0 201 1', [team(1)]],
  ['an unknown call leaves nothing', 'fault, 0 create, 0 500', []],
  ['an unknown call leaves all', 'fault, 0 create, 0 500', [team(1)]],
  ['its retry is refused', 'fault, 0 create, 0 500, 1 create, 1 422', [team(1)]],
])('it is correct if %s', (_, script, teams) => expect(judge(script, teams)).toMatchObject({ valid: true }))

test.each([
  ['race', RACE, [team(1), team(2)]],
  ['race', RACE, [team(2)]],
  ['partial-effect', 'fault, 0 create, 0 500', [team(1, null)]],
  ['race', 'hold, 0 create, 1 create, 1 422, 0 500', [team(1, null)]],
  ['partial-effect', 'fault, 0 create, 1 create, 1 422, 0 500', [team(1, null)]],
  ['refused-with-effect', 'fault, 0 create, 0 409', [team(1)]],
  ['wrong-effect', 'fault, 0 create, 0 201 1', []],
  ['wrong-effect', 'fault, 0 create, 0 201 2', [team(1), team(2)]],
  ['wrong-effect', 'fault, 0 create, 0 201 2', [team(1)]],
  ['wrong-answer', 'fault, 0 create, 0 200 1', [team(1)]],
] as const)('%s: %s, and then %j', (type, script, teams) => {
  const other = type === 'race' ? 'partial-effect' : 'race'
  expect(judge(script, teams, { allow: [other] })).toMatchObject({ valid: false, anomalies: [{ type }] })
  expect(judge(script, teams, { allow: [type] })).toMatchObject({ valid: true, notes: [expect.stringContaining(type)] })
})

test('the report is a difference', () =>
  expect(Object(judge(RACE, [team(1), team(2)])).anomalies[0].summary).toMatch(
    /^together, create gets 201 and create gets 201.* One after the other, create gets 201 and create gets 422.* teams has 2 items instead of 1/,
  ))

test('a partial effect is compared with the whole one, even if that differs more', () =>
  expect(Object(judge('fault, 0 create, 0 500', [{}])).anomalies[0].summary).toContain('teams[0].owner is missing'))

test('an answer that breaks off is not shown as a success', () =>
  expect(Object(judge('fault, 0 create, 0 201 cut', [{}])).anomalies[0].summary).toMatch(
    /^with the fault, create gets no answer/,
  ))

test('a race that shows only in an answer says so', () => {
  const summaries = [[team(2)], [team(1), team(2)]].map((teams) => Object(judge(RACE, teams)).anomalies[0].summary)
  expect(summaries.map((text) => text.endsWith('the reads agree'))).toEqual([true, false])
})

test.each([
  ['owner', true],
  ['teams.owner', true],
  ['users.owner', false],
  ['wner', false],
])('ignoring %s: %s', (field, valid) =>
  expect(judge('fault, 0 create, 0 500', [team(1, null)], { ignore: [field] })).toMatchObject({ valid }),
)

const HALF_MADE = 'fault, 0 create, 0 500'

test('ignored, masked and allowed parts are recorded as excuses', () => {
  expect(judge(HALF_MADE, [team(1, null)], { ignore: ['owner', 'absent'] }).excuses).toEqual([
    { name: 'ignored-field', count: 1, detail: 'owner' },
  ])
  expect(judge(HALF_MADE, [team(1, null)], { allow: ['partial-effect'] }).excuses).toMatchObject([
    { name: 'allowed-rule' },
  ])
  expect(judge(HALF_MADE, [{ ...team(1), made: 0.75 }], {}, withTimes).excuses).toMatchObject([
    { name: 'masked-field' },
  ])
})

const withTimes = (request: ReferenceRequest): View => {
  const { answers, reads } = runInTurn(request)
  const body = (reads.teams!.body as object[]).map((one) => ({ ...one, made: request.seedOffset + 0.5 }))
  return { answers, reads: { teams: { status: 200, body } } }
}

testExcuse(
  'ignored-field',
  'a team that is made twice',
  () => judge(RACE, [team(1), team(2)], { ignore: ['owner'] }).valid,
)
testExcuse(
  'allowed-rule',
  'a lost team',
  () => judge('fault, 0 create, 0 201 1', [], { allow: ['partial-effect', 'race', 'background-work'] }).valid,
)
testExcuse(
  'masked-field',
  'a team that lacks its time',
  () => judge(HALF_MADE, [{ ...team(1), made: null }], {}, withTimes).valid,
)

type Timeline = Readonly<Record<number, readonly object[]>>

/** Judges an acknowledged call. A timeline has the teams from each second after the first reads on. */
const judgeLate = (own: Timeline, reference: Timeline = { 0: [team(1)] }) =>
  judge('fault, 0 create, 0 201 1', own[0]!, { settle: '30s' }, (request) => {
    if (request.watch === undefined) return runInTurn(request)
    const late = Object.entries(request.watch === 'own-run' ? own : reference).map(([afterS, body]) => ({
      afterS: Number(afterS),
      reads: { teams: { status: 200, body } },
    }))
    return { answers: [], reads: {}, late, watchedS: 600 }
  })

test.each<[string, Timeline, Timeline?]>([
  ['comes late', { 0: [], 91: [team(1)] }],
  ['comes in parts', { 0: [], 40: [team(1, null)], 91: [team(1)] }],
  ['expires, as it does without faults', { 0: [], 91: [team(1)], 300: [] }, { 0: [team(1)], 301: [] }],
  ['ages', { 0: [], 91: [team(1)], 200: [team(1, 'bob')] }, { 0: [team(1)], 120: [team(1, 'bob')] }],
])('an effect that %s has recovered', (_, own, reference) =>
  expect(judgeLate(own, reference)).toMatchObject({
    valid: true,
    excuses: [{ name: 'late-recovery', detail: 'recovers after 91 s' }],
  }),
)

test.each<[string, Timeline, Timeline?]>([
  ['never comes', { 0: [] }],
  ['comes only in part', { 0: [], 91: [team(1, null)] }],
  ['is repeated for a while', { 0: [], 60: [team(1)], 120: [team(1), team(2)], 200: [team(1)] }],
  ['is lost, and would have expired', { 0: [], 5: [] }, { 0: [team(1)], 300: [] }],
  ['is there twice until one expires', { 0: [team(1), team(2)], 299: [team(1)] }, { 0: [team(1)], 300: [] }],
])('an effect that %s is a violation that names the limit', (_, own, reference) =>
  expect(judgeLate(own, reference)).toMatchObject({
    valid: false,
    notes: expect.arrayContaining([expect.stringContaining('settle=30s')]),
  }),
)

testExcuse(
  'late-recovery',
  'a visit whose late effect comes twice',
  () => judgeLate({ 0: [], 60: [team(1)], 120: [team(1), team(2)] }).valid,
)

const VISIT = '0 create, 0 201 1, 0 ping, 0 200'
const OVERTAKEN = { valid: 'unknown', code: 'background-work' }

test('only a step whose effect a read sees is tested', () => {
  const { valid, stats } = judge(VISIT, [team(1)])
  expect([valid, stats!['seen create'], stats!['seen ping']]).toEqual([true, 1, undefined])
  expect(judge(VISIT, [team(1)], { ignore: ['teams'] })).toMatchObject({ valid: 'unknown' })
})

test('references that disagree, or are missing, give no verdict', () => {
  const flaky = (request: ReferenceRequest): View => ({
    ...runInTurn(request),
    ...(nameVariant(request) === 'shifted' && { reads: { teams: { status: 404 } } }),
  })
  for (const script of [VISIT, RACE])
    expect(judge(script, [team(1)], {}, flaky)).toMatchObject({ code: 'references-disagree' })
  expect(judge(VISIT, [team(1)], {}, () => 'not ready')).toMatchObject({ code: 'no-reference' })
  expect(judge('0 create, 0 403', [])).toMatchObject({ code: 'unexpected-error' })
})

test('a race of background work is no noise, although calls in a hurry have it too', () => {
  const racy = (request: ReferenceRequest): View => ({
    ...runInTurn(request),
    ...(nameVariant(request) === 'hurried' &&
      request.calls[1] && { reads: { teams: { status: 200, body: [team(1, 'bob')] } } }),
  })
  expect(judge('0 create, 1 create, 1 201 1, 0 422', [team(1, 'bob')], {}, racy)).toMatchObject(OVERTAKEN)
})

/** A job pays what `create` has ordered, and `ping` cancels it. @param isSlow whether a hurried call comes first */
const runShop =
  (isSlow: boolean) =>
  (request: ReferenceRequest): View => {
    const state = !request.calls[1] ? 'paid' : isSlow && nameVariant(request) === 'hurried' ? 'cancelled' : 'refunded'
    const body = [{ state, charges: state === 'cancelled' ? 0 : 1 }]
    return { ...runInTurn(request), reads: { teams: { status: 200, body } } }
  }

test.each([
  ['refunded', 1, true],
  ['cancelled', 0, 'unknown'],
  ['paid', 1, false],
  ['cancelled', 1, 'unknown'],
])('only a reference that waits for a job excuses a run: %s with %i charges is %s', (state, charges, valid) =>
  expect(judge(`hold, ${VISIT}`, [{ state, charges }], {}, runShop(true))).toMatchObject({ valid }),
)

test('a step that overtakes a job is not blamed if no reference can overtake that job', () => {
  const judgeAfter = (fault: string) =>
    judge(`${fault}, ${VISIT}`, [{ state: 'cancelled', charges: 0 }], {}, runShop(false))
  expect(judgeAfter('hold')).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('"cancelled"') })
  expect(judgeAfter('fault')).toMatchObject({ valid: false })
})

test('a held job must not undo a step, even if the test allows background work', () => {
  const judgeCancel = (script: string) =>
    judge(`hold, ${script}`, [{ state: 'paid', charges: 1 }], { allow: ['background-work'] }, runShop(false))
  expect(judgeCancel(VISIT)).toMatchObject({ valid: false })
  expect(judgeCancel(VISIT.replace('200', '202'))).toMatchObject({ valid: true })
})

test('a hurried reference that loses the last call does not make a run valid', () => {
  const run = (request: ReferenceRequest): View => {
    const calls = nameVariant(request) === 'hurried' ? request.calls.slice(0, 1) : request.calls
    return { ...runInTurn(request), reads: runShop(false)({ ...request, calls }).reads }
  }
  expect(judge(`hold, ${VISIT}`, [{ state: 'paid', charges: 1 }], {}, run)).toMatchObject({ code: 'background-work' })
})

test.each([
  ['hurried', `hold, ${VISIT}`],
  ['plain hurried', `fault, ${VISIT}`],
  ['plain hurried', VISIT],
])('a race in the references "%s" does not excuse %s', (racy, script) => {
  const run = (request: ReferenceRequest): View => {
    const state = !request.calls[1] ? 'paid' : racy.includes(nameVariant(request)) ? 'cancelled' : 'refunded'
    return { ...runInTurn(request), reads: { teams: { status: 200, body: [{ state, charges: 1 }] } } }
  }
  const teams = [{ state: 'cancelled', charges: 1 }]
  expect(judge(script, teams, {}, run)).toMatchObject({ reason: expect.stringContaining('instead of "refunded"') })
  expect(judge(script, teams, { allow: ['background-work'] }, run)).toMatchObject({ valid: true })
})

/** An application whose teams depend on the pause before the second call, in seconds. */
const runByPause =
  (listTeams: (pauseS: number, request: ReferenceRequest) => readonly object[]) =>
  (request: ReferenceRequest): View => {
    const body = request.calls[1] ? listTeams(request.pausesS[1]!, request) : request.calls.map(() => ({}))
    return { ...runInTurn(request), reads: { teams: { status: 200, body } } }
  }

test('a duration is noise, but an amount that depends on the stage of a job is not', () => {
  const duration = runByPause((pauseS) => [{ amount: pauseS }])
  const refund = runByPause((pauseS) => [{ amount: 100 - 5 * Math.min(2, Math.floor(pauseS)) }])
  expect(judge(`fault, ${VISIT}`, [{ amount: 200 }], {}, duration)).toMatchObject({ valid: true })
  expect(judge(`fault, ${VISIT}`, [{ amount: 200 }], {}, refund)).toMatchObject(OVERTAKEN)
  expect(judge(`fault, ${VISIT}`, [{ amount: 90 }], {}, refund)).toMatchObject({ valid: true })
})

test.each([
  ['a value', (isPacked: boolean) => [{ isPacked }]],
  ['a length', (isPacked: boolean) => (isPacked ? [{ kind: 'order' }, { kind: 'parcel' }] : [{ kind: 'order' }])],
])('a timer that changes %s during a slow call is not blamed on that call', (_, listTeams) => {
  const run = runByPause((pauseS) => listTeams(pauseS > 2))
  expect(judge('fault, 0 create, 0 201 1, 0 ping, 3 s, 0 200', listTeams(true), {}, run)).toMatchObject(OVERTAKEN)
  expect(judge(`fault, ${VISIT}`, listTeams(true), {}, run)).toMatchObject({ valid: false })
})

test('a repetition that joins the running job of the first call is not called a race', () => {
  const run = runByPause((pauseS) => (pauseS < 0.5 ? [{ job: 1 }] : [{ job: 1 }, { job: 2 }]))
  const script = '0 ping, 1 ping, 1 200, 0 200'
  expect(judge(script, [{ job: 1 }], {}, run)).toMatchObject(OVERTAKEN)
  expect(judge(script, [{ job: 1 }], { allow: ['background-work'] }, run)).toMatchObject({ valid: true })
})

test('a random choice is noise, although the first two seeds agree', () => {
  const run = runByPause((_, { seedOffset }) => [{ agent: seedOffset === 4 ? 'bob' : 'ann', state: 'open' }])
  const judgeTicket = (state: string) => judge(`fault, ${VISIT}`, [{ agent: 'bob', state }], {}, run)
  expect(judgeTicket('open')).toMatchObject({
    valid: true,
    notes: expect.arrayContaining([expect.stringMatching(/: agent$/)]),
  })
  expect(judgeTicket('lost')).toMatchObject({ valid: false })
})

test('a run with another length does not pay for further seeds', () => {
  const run = (request: ReferenceRequest) => (request.seedOffset > SHIFTED_SEED ? 'too costly' : runInTurn(request))
  expect(judge(RACE, [team(1), team(2)], {}, run)).toMatchObject({ valid: false })
})

const listCalls = (script: string) => [...toHistory(toEvents(script, [])).operations()].slice(0, -1)

test.each([
  ['0 create, 0 201, 1 ping, 1 200', '01'],
  ['0 create, 1 ping, 0 201, 1 200', '01 10'],
  ['0 create, 0 409, 1 ping, 1 200', '01 1'],
  ['0 create, 0 500, 1 ping, 1 200', '01 1 10'],
])('the orders of %s are %s', (script, orders) => {
  const found = [...listOrders(listCalls(script))].map((order) => order.map(({ invoke }) => invoke.process).join(''))
  expect(found.sort().join(' ')).toBe(orders)
})

test('a reference knows no more than the run did', () => {
  const listInputs = (script: string) => toSerialCalls(listCalls(script), SETTINGS.steps).map(({ value }) => value)
  expect(listInputs('0 create, 1 ping, 0 201, 1 200')).toEqual([null, { without: ['create'] }])
  expect(listInputs(RACE)).toEqual([{ isUnheard: true }, null])
  expect(listInputs('0 create, 0 500')).toEqual([{ isUnheard: true }])
})
