import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedCall } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint, RecordedOperation, Recording } from '../../plugin/recording.ts'
import { SweepQueue, type Task } from './agenda.ts'
import { holdUnderLoad } from './orders.ts'
import { Packer } from './packs.ts'
import type { NamedFaultPoint, Script } from './script.ts'

const create = { at: 0.05, thread: 0, f: 'create', value: 1, choices: { id: 3, random: [7] } }
const rival = { ...create, at: 0.2, f: 'edit', choices: { id: 5, after: 3, random: [[0, 3] as [number, number]] } }
const episode = { at: 0.04, for: 0.4, fault: 'request:delay', plan: {} }
const script = { calls: [create, rival], after: [], episodes: [episode], fromS: 0.1 }

/** What happens in one script. Its fault is to hold the poll that finds work. */
const USUAL = {
  trapped: 'POLL',
  trapS: 0.1,
  answer: 'work',
  outcome: 'ok' as RecordedOperation['outcome'],
  tookS: 0.3,
}

/** The first of two faults in a script. */
const loss = { at: 0.01, for: 0.05, fault: 'request:lose', plan: {} }
const toTrap = (words: string, at: number) => ({ type: 'trap', at, request: { words } }) as Recording['events'][number]

const record = (parts: readonly (typeof USUAL)[], hasLoss = false): Recording => ({
  calls: parts.flatMap(({ outcome, tookS }, s) =>
    script.calls.map((call) => ({ ...call, at: s + call.at, endS: s + call.at + tookS, outcome })),
  ),
  events: parts.flatMap(({ trapped, trapS, answer }, s): Recording['events'] => [
    ...(s > 0 ? [{ type: 'checkpoint', at: s } as const] : []),
    ...(hasLoss ? [toTrap('WRITE', s + 0.055)] : []),
    { type: 'request', number: s, from: 'api', to: 'db', words: 'POLL', at: s + trapS },
    toTrap(trapped, s + trapS),
    { type: 'answer', number: s, words: answer, at: s + 0.5 },
  ]),
})

const toResult = (parts: readonly (typeof USUAL)[], outcome = 'valid') =>
  ({
    verdict: { outcome },
    activity: { effectiveEpisodes: [...parts.keys()] },
    recording: record(parts),
  }) as unknown as RunResult

const packTwo = (
  bystander?: PlannedCall,
  own: Script = script,
  probed = record([USUAL, { ...USUAL, answer: 'nothing' }], own.episodes.includes(loss)),
) => {
  const agenda = new SweepQueue()
  const packer = new Packer(
    agenda,
    (plan) => plan as RunRecord,
    () => false,
  )
  const add = (key: string, place = 'poll', one = own) => {
    const task = { level: 1, rank: 0, groups: [], episodes: [], goal: { place: key } } as unknown as Task
    agenda.add(key, task)
    packer.add(task, { script: one, point: { place, actsAt: 0.1 } as FaultPoint, probed, bystander, learn() {} })
    return task
  }
  for (const key of 'ab') add(key)
  const { run, learn, listParts } = packer.pack(agenda.takeNext()!)!
  const finish = (parts: readonly (typeof USUAL)[], outcome?: string) => learn!(toResult(parts, outcome))
  return { agenda, packer, add, run, finish, learn, listParts }
}

test('the second script follows a checkpoint, and its calls refer to each other by fresh IDs', () => {
  const { checkpoints, calls, episodes } = packTwo().run.schedule
  expect(checkpoints).toEqual([0.641])
  expect(episodes.map(({ at }) => at)).toEqual([0.04, 0.681])
  expect(calls!.slice(2).map(({ choices }) => choices)).toEqual([
    { id: 8, random: [7] },
    { id: 10, after: 8, random: [[0, 8]] },
  ])
})

test('a second fault that begins as the first one ends does not overlap it in a pack', () => {
  const adjacent = [
    { ...loss, for: 0.050_04 },
    { ...loss, at: 0.060_04 },
  ]
  const [, , first, second] = packTwo(undefined, { ...script, episodes: adjacent }).run.schedule.episodes
  expect(second!.at).toBeCloseTo(first!.at! + first!.for, 8)
})

test.each([
  ['goes as it does alone', [USUAL], 2],
  ['is never reached', [], 1],
  ['hits a poll that finds nothing', [{ ...USUAL, answer: 'nothing' }], 1],
  ['hits another request', [{ ...USUAL, trapped: 'PING' }], 1],
  ['holds its request only after the rival has begun', [{ ...USUAL, trapS: 0.3 }], 1],
  ['is refused', [{ ...USUAL, outcome: 'fail' as const }], 1],
])('if the second script %s', (_, second, done) => {
  const { agenda, finish } = packTwo()
  void finish([USUAL, ...second])
  expect(agenda.list().map(({ state }) => state)).toEqual(['covered', done === 2 ? 'covered' : 'waiting'])
})

test.each([
  ['both faults hit', USUAL, [0, 1, 2, 3], 'covered'],
  ['the first fault has no effect', USUAL, [0, 1, 3], 'waiting'],
  ['the second fault has no effect', USUAL, [0, 1, 2], 'waiting'],
  ['the second fault hits another request', { ...USUAL, trapped: 'PING' }, [0, 1, 2, 3], 'waiting'],
])('in a later script with two faults, %s', (_, second, effectiveEpisodes, state) => {
  const { agenda, learn } = packTwo(undefined, { ...script, episodes: [loss, episode] })
  const recording = record([USUAL, second], true)
  void learn!({ ...toResult([]), activity: { effectiveEpisodes }, recording } as unknown as RunResult)
  expect(agenda.list().map((task) => task.state)).toEqual(['covered', state])
})

test.each([
  ['work', 'covered'],
  ['nothing', 'waiting'],
])('the first of two faults should hit a poll that finds work, and hits one that finds %s', (answer, state) => {
  const withPoll = ({ calls, events }: Recording, answers: readonly string[]): Recording => ({
    calls,
    events: [
      ...events,
      ...answers.flatMap((words, s): Recording['events'] => [
        { type: 'request', number: 10 + s, from: 'api', to: 'db', words: 'WRITE', at: s + 0.05 },
        { type: 'answer', number: 10 + s, words, at: s + 0.055 },
      ]),
    ],
  })
  const probed = withPoll(record([USUAL, USUAL], true), ['work', 'nothing'])
  const { agenda, learn } = packTwo(undefined, { ...script, episodes: [loss, episode] }, probed)
  const recording = withPoll(record([USUAL, USUAL], true), ['work', answer])
  void learn!({ ...toResult([]), activity: { effectiveEpisodes: [0, 1, 2, 3] }, recording } as unknown as RunResult)
  expect(agenda.list().map((task) => task.state)).toEqual(['covered', state])
})

test.each([
  ['its retry', 0.1, 'covered'],
  ['the request of the first', 0.055, 'waiting'],
])('the second of two faults should hit a retry, and hits %s', (_, trapS, state) => {
  const retry = (s, secondS) => [
    ...(s > 0 ? [{ type: 'checkpoint', at: s }] : []),
    ...[0.055, 0.1].map((at) => ({ type: 'request', number: s + at, words: 'POST', at: s + at })),
    ...[0.055, secondS].map((at) => toTrap('POST', s + at)),
  ]
  const { calls } = record([USUAL, USUAL])
  const probed = { calls, events: retry(0, 0.1).slice(0, -1) }
  const { agenda, learn } = packTwo(undefined, { ...script, episodes: [loss, episode] }, probed)
  const recording = { calls, events: [...retry(0, 0.1), ...retry(1, trapS)] }
  void learn({ ...toResult([]), activity: { effectiveEpisodes: [0, 1, 2, 3] }, recording })
  expect(agenda.list().map((task) => task.state)).toEqual(['covered', state])
})

test.each([
  ['before', 0.1, 'covered'],
  ['after', 0.16, 'waiting'],
])('a request is held %s the restart that should overtake it', (_, trapS, state) => {
  const restart = { at: 0.15, for: 0.1, fault: 'kill', plan: {} }
  const { agenda, learn } = packTwo(undefined, { ...script, calls: [create], episodes: [episode, restart] })
  const result = { ...toResult([USUAL, { ...USUAL, trapS }]), activity: { effectiveEpisodes: [0, 1, 2, 3] } }
  void learn!(result as unknown as RunResult)
  expect(agenda.list().map((task) => task.state)).toEqual(['covered', state])
})

const busy = { ...script, isBusy: true } as const

test.each([
  ['its hold begins after some other calls', { ...USUAL, trapS: 0.3 }, 'covered'],
  ['its hold hits another request', { ...USUAL, trapped: 'PING' }, 'waiting'],
  ['its calls are refused', { ...USUAL, outcome: 'fail' as const }, 'waiting'],
])('a later script has the whole sample with new inputs, and %s', (_, second, state) => {
  const { agenda, run, finish } = packTwo(undefined, busy)
  const calls = run.schedule.calls!.filter(({ f }) => f === 'create')
  expect(calls.map(({ choices }) => choices!.random)).toEqual([[7], undefined])
  void finish([USUAL, second])
  expect(agenda.list().map((task) => task.state)).toEqual(['covered', state])
})

test('in a pack, no call of the whole sample may wait until the hold has ended', () => {
  const point = { at: 0.04, actsAt: 0.1, for: 0.06, fault: 'request:delay', plan: {} } as NamedFaultPoint
  const { calls, episodes } = packTwo(undefined, holdUnderLoad(busy, point).script).run.schedule
  const ends = episodes.flatMap(({ at, for: length }) => [at! + length, at! + length])
  expect(calls!.map(({ at, maxWait }, nth) => at + maxWait! < ends[nth]!)).toEqual([true, true, true, true])
})

test('scripts with the whole sample share runs only with each other, and after the small ones', () => {
  const { agenda, packer, add } = packTwo(undefined, busy)
  const [first, second, small] = [add('c'), add('d'), add('e', 'poll', script)]
  add('f')
  const take = (task: Task) => agenda.take((one) => one === task)!
  expect(packer.pack(take(first))).toBeUndefined()
  expect(packer.pack(take(small))).toBeUndefined()
  expect(packer.pack(take(second))!.run.schedule.episodes).toHaveLength(2)
})

test('even the first script does not count if its rival was never sent', () => {
  const { agenda, finish } = packTwo()
  void finish([{ ...USUAL, outcome: 'fail', tookS: 0 }, USUAL])
  expect(agenda.list().map(({ state }) => state)).toEqual(['waiting', 'covered'])
})

test('a violation marks only the script that has shown it alone as broken', () => {
  const { agenda, run, learn, listParts } = packTwo()
  const violation = {
    run,
    verdict: { outcome: 'violation', anomalies: [{ ops: [] }] },
    activity: { calls: [] },
    executed: { episodes: [], executed: [] },
    recording: record([USUAL, USUAL]),
  } as unknown as RunResult
  const [alone] = listParts!(violation)
  void learn!({ ...violation, run: alone! })
  expect(agenda.listCases().map(({ mark }) => mark)).toEqual(['untried', 'broken'])
})

test('a crash makes the script in which it happened the first suspect', () => {
  const { agenda, run, learn, listParts } = packTwo()
  const violation = {
    run,
    verdict: { outcome: 'violation', anomalies: [{ ops: [], time: 10.4e9 }] },
    activity: { calls: [], mainStartNs: 10e9 },
    executed: { episodes: [], executed: [] },
    recording: record([USUAL, USUAL]),
  } as unknown as RunResult
  // Two scripts alone, and then the whole run.
  expect(listParts!(violation)).toHaveLength(3)
  void learn!(violation)
  expect(agenda.listCases().map(({ mark }) => mark)).toEqual(['broken', 'broken'])
})

test('after a run without a verdict, each script runs alone', () => {
  const { agenda, packer, finish } = packTwo()
  void finish([USUAL, USUAL], 'unknown')
  expect(agenda.list().map(({ state }) => state)).toEqual(['waiting', 'waiting'])
  expect(packer.pack(agenda.takeNext()!)).toBeUndefined()
})

test.each([
  ['another input if it is related to no other call', create, undefined],
  ['its input otherwise', undefined, [7]],
])('after a refusal, a call has %s', (_, bystander, random) => {
  const { agenda, packer, add, finish } = packTwo(bystander)
  void finish([USUAL, { ...USUAL, outcome: 'fail' }])
  add('c')
  const calls = packer.pack(agenda.takeNext()!)!.run.schedule.calls!.filter(({ f }) => f === 'create')
  expect(calls.map(({ choices }) => choices!.random)).toEqual([[7], random])
})

test('once a place has missed twice, each of its scripts is the first of its run, and counts there', () => {
  const { agenda, packer, add, finish } = packTwo()
  const missing = { ...USUAL, answer: 'nothing' }
  void finish([USUAL, missing])
  add('c')
  void packer.pack(agenda.takeNext()!)!.learn!(toResult([USUAL, missing]))
  add('d')
  add('e', 'another place')
  void packer.pack(agenda.takeNext()!)!.learn!(toResult([USUAL, USUAL]))
  const open = agenda.list().filter(({ state }) => state !== 'covered')
  expect(open.map(({ goal, state }) => [goal.place, state])).toEqual([['d', 'waiting']])
})
