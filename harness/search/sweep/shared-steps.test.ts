import { expect, test } from 'vitest'
import { CLIENTS } from '../../plugin/capabilities/traffic.ts'
import type { Recording } from '../../plugin/recording.ts'
import { orderByAge } from '../memory/order.ts'
import { listVisitSets } from '../policy/visit.ts'
import type { Task } from './agenda.ts'
import { SharedSteps } from './shared-steps.ts'

/** @param steps each has its name, the request of its client, and what the service then sends */
const record = (...steps: readonly (readonly [f: string, ...requests: string[]])[]): Recording => ({
  calls: steps.map(([f], at) => ({ f, at, endS: at + 0.5, thread: 0, value: null, outcome: 'ok' })),
  events: steps.flatMap(([, ...requests], at) =>
    requests.map((words, nth) => {
      const [from, to] = nth === 0 ? [CLIENTS, 'api'] : ['api', 'db']
      return { type: 'request', number: 0, at: at + 0.1, from, to, words, isRead: words.startsWith('GET') } as const
    }),
  ),
})

const divide = (visits: readonly Recording[], isSeen = (_: number) => true) => {
  const shared = new SharedSteps()
  return visits.map((one, nth) => shared.divide(listVisitSets(one.calls, one.events), one, nth, () => isSeen(nth)))
}

/** The steps of the first level. */
const listBasic = (sets: ReturnType<SharedSteps['divide']>) =>
  sets.flatMap(({ call, rank }) => (rank === 0 ? call.f : []))

const TEAM = ['team', 'POST /teams', 'INSERT teams'] as const
const [JOIN, RENAME] = [record(TEAM, ['join', 'POST /members']), record(TEAM, ['rename', 'PUT /teams'])]

test('a step that two visits share is searched by the first, and the second adds only its new rivals', () => {
  const [first, second] = divide([JOIN, RENAME])
  expect([first!, second!].map(listBasic)).toEqual([['team', 'join'], ['rename']])
  const shared = second!.filter(({ call }) => call.f === 'team')
  expect(shared.map(({ scope, rivals }) => [scope, rivals.map(({ call }) => call.f)])).toEqual([
    [first![0]!.scope, ['rename']],
  ])
})

test('a step is searched again if the first visit does not see its effect, or only has its name', () => {
  expect(listBasic(divide([JOIN, RENAME], (nth) => nth > 0)[1]!)).toEqual(['team', 'rename'])
  expect(listBasic(divide([JOIN, record(['team', 'POST /clubs'])])[1]!)).toEqual(['team'])
})

test('a step that only reads races with the next step at the first level', () => {
  const { calls, events } = record(['set', 'PUT /a'], ['get', 'GET /a'], ['change', 'PUT /a'])
  const pairs = listVisitSets(calls, events).flatMap(({ call, rivals }) =>
    rivals.flatMap((rival) => (rival.isBasic ? `${call.f} ${rival.call.f}` : [])),
  )
  expect(pairs).toEqual(['get change'])
})

test('after a change, the probes of new and changed steps come before the others', () => {
  const toProbes = (visit: Recording): readonly Task[] =>
    divide([visit])[0]!.flatMap(({ rank, code }) => (rank === 0 ? ({ kind: 'probe', code } as Task) : []))
  const order = { version: 1, name: 'a', state: { nextSeed: 1 }, generation: 1, tried: {} } as const
  for (const probe of toProbes(JOIN)) orderByAge(order).onDone!(probe)
  const changed = record(TEAM, ['join', 'POST /members', 'UPDATE teams'], ['leave', 'DELETE /members'])
  expect(toProbes(changed).map((probe) => orderByAge(order).weigh(probe)! > 0)).toEqual([true, false, false])
})
