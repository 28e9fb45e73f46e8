import { expect, test } from 'vitest'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { applyExcuse } from '../loop/search.ts'
import { findViolation } from '../minimize/violation.ts'
import { type Code, describeFaults, findAt, openWorker } from '../testing/worker.ts'
import { type CheckOptions, checkFinding } from './check.ts'
import { executeExactPlan, KnownFindings } from './known.ts'
import type { PlannedFinding } from './plan.ts'

const requests = ['CHARGE', 'FEE', 'UPDATE']

const check = async (code: Partial<Code>, finding = findAt('CHARGE'), budgetMs?: number) => {
  const worker = { ...openWorker({ requests, ...code }), budgetMs }
  return (await checkFinding(finding, await executeExactPlan(finding, worker), worker)).state
}

const atKill =
  (code: string): Code['doubt'] =>
  (run) =>
    describeFaults(run) === 'request:kill FEE' && code

test.each<[string, Partial<Code>, string]>([
  ['its plan shows it', { repeats: { 'request:lose-answer CHARGE': 'CHARGE' } }, 'open'],
  ['it needs another fault at another request', { repeats: { 'request:kill UPDATE': 'CHARGE' } }, 'moved'],
  ['its request is renamed', { requests: ['PAY'], repeats: { 'request:lose-answer PAY': 'PAY' } }, 'moved'],
  ['its handling fails too', { repeats: { 'request:lose-answer CHARGE + request:lose UPDATE': 'CHARGE' } }, 'moved'],
  ['no fault shows it', {}, 'fixed'],
  ['a fix renames its request', { requests: ['PAY'] }, 'fixed'],
  ['one fault has no verdict', { doubt: atKill('vacuous')! }, 'gone'],
  ['a node spins after one fault', { doubt: atKill('abandoned')! }, 'unknown'],
  ['no run has a verdict', { doubt: () => 'vacuous' }, 'unknown'],
  ['only runs without faults have one', { doubt: ({ faults }) => faults.length > 0 && 'vacuous' }, 'unknown'],
])('the state of a finding if %s', async (_, code, state) => {
  expect(await check(code)).toBe(state)
})

test('single faults prove nothing about a finding that needs many', async () => {
  expect(await check({}, findAt('CHARGE', { times: 12 }))).toBe('gone')
})

test.each([
  [7200, 'moved'],
  [86_400, 'moved'],
  [Infinity, 'fixed'],
])('a finding after an hour of idling, whose token now lasts for %s s, is %s', async (lifeS, state) => {
  const young = findAt('CHARGE')
  const schedule = { ...young.run.schedule, idle: { at: 0.01, for: 3600 } }
  const finding = { ...young, run: { ...young.run, schedule } }
  const [valid, expired] = [{}, { repeats: { 'request:lose-answer CHARGE': 'CHARGE' } }].map((code) =>
    openWorker({ requests, ...code }),
  )
  const run: CheckOptions['executor']['run'] = async (job, signal) => {
    const { at = 0, for: forS = 0 } = (job.spec as RunRecord).schedule.idle ?? {}
    const result = await (forS > lifeS ? expired! : valid!).executor.run(job, signal)
    return { ...result, recording: { ...result.recording!, idle: { atS: at, forS, timers: [], events: [] } } }
  }
  const worker = { ...valid!, executor: { ...valid!.executor, run } }
  expect((await checkFinding(finding, await executeExactPlan(finding, worker), worker)).state).toBe(state)
})

test('a search that runs out of time has no result', async () => {
  expect(await check({}, undefined, 0)).toBe('unknown')
})

test('the search keeps to the faults of the hunt', async () => {
  const finding = { ...findAt('CHARGE'), hunted: { withoutFaults: ['request:kill'] } }
  expect(await check({ repeats: { 'request:kill UPDATE': 'CHARGE' } }, finding)).toBe('fixed')
})

const openKnown = (repeats: Record<string, string>, ...marked: readonly PlannedFinding[]) => {
  const losses = Object.entries(repeats).map(([at, repeated]) => [`request:lose-answer ${at}`, repeated])
  const worker = openWorker({ requests, repeats: Object.fromEntries(losses) })
  const known = new KnownFindings(marked, worker)
  return {
    known,
    excuses: async (at: string) => known.excuse(findViolation(await executeExactPlan(findAt(at), worker))!),
  }
}

test('a known finding explains another fault that repeats its request, but no other repeated request', async () => {
  const { excuses } = openKnown({ CHARGE: 'CHARGE', UPDATE: 'CHARGE', FEE: 'FEE' }, findAt('CHARGE'))
  expect([await excuses('UPDATE'), await excuses('FEE')]).toEqual([true, false])
})

testExcuse('known-finding', 'a request that is never sent, beside one that is sent twice', async () => {
  const [repeats, omits] = [{ 'request:lose-answer CHARGE': 'CHARGE' }, { 'request:lose-answer FEE': 'CHARGE' }]
  const worker = openWorker({ requests, repeats, omits })
  const { excuse } = new KnownFindings([findAt('CHARGE')], worker)
  return (await applyExcuse(await executeExactPlan(findAt('FEE'), worker), excuse)).verdict.outcome
})

test('a new bug does not inherit the mark of a fixed one', async () => {
  const marked = findAt('CHARGE')
  const { known, excuses } = openKnown({ FEE: 'FEE' }, marked)
  expect([(await known.check(marked)).state, await excuses('FEE')]).toEqual(['other', false])
})

test('of two known findings, the living one does not fail the check of the other', async () => {
  const marked = [findAt('CHARGE'), findAt('FEE')]
  const { known } = openKnown({ FEE: 'FEE' }, ...marked)
  expect(await Promise.all(marked.map(async (one) => (await known.check(one)).state))).toEqual(['gone', 'open'])
})
