/** Judges a step with two writes: it puts an item into a cart, and then turns the whole cart into an order. */
import { expect, test } from 'vitest'
import { History, type HistoryEvent } from '../../../core/history/history.ts'
import { formatStepError } from '../../../core/operation-errors.ts'
import { judgeVisit } from './atomic.ts'
import type { View } from './orders.ts'
import type { ReferenceRequest } from './variants.ts'

type State = { cart: number; orders: string[] }

const BOUGHT = { status: 201, $earlierWrites: 1 }
const REFUSED = { status: 409, $earlierWrites: 1 }

const runInTurn = ({ calls }: ReferenceRequest): View => {
  const state: State = { cart: 0, orders: [] }
  const begun = new Set<number>()
  const answers = calls.map(({ value }, nth) => {
    const { id = -1 - nth, until } = value?.part ?? {}
    if (!begun.has(id)) state.cart++
    begun.add(id)
    if (until === 1) return { isOk: true }
    if (state.cart === 0) return { ...REFUSED, isOk: false }
    state.orders.push(`${state.cart} items`)
    state.cart = 0
    return { ...BOUGHT, isOk: true }
  })
  return { answers, reads: { shop: { status: 200, body: state } } }
}

const observe = (value: object, f = 'observe') => ({ process: 'nemesis', type: 'info', f, value })
const buy = (process: number, type = 'invoke', more: object = {}) => ({ process, type, f: 'buy', value: null, ...more })

const FAULT = [observe({ phase: 'inject', episode: 1 }, 'kill'), buy(0)]
const CALLS = {
  'the second write fails': [...FAULT, buy(0, 'info', { error: formatStepError(500, '', 1) })],
  'the step times out': [...FAULT, buy(0, 'info', { error: 'timed out after 2000 ms' })],
  'the second write is refused': [...FAULT, buy(0, 'fail', { value: REFUSED })],
  'one of two buyers is refused': [buy(0), buy(1), buy(1, 'ok', { value: BOUGHT }), buy(0, 'fail', { value: REFUSED })],
  'two buyers succeed': [buy(0), buy(1), buy(1, 'ok', { value: BOUGHT }), buy(0, 'ok', { value: BOUGHT })],
}

const judge = (calls: readonly object[], body: State) => {
  const read = { process: 9, type: 'invoke', f: 'reads', value: null }
  const end = [read, { ...read, type: 'ok', value: { shop: { status: 200, body } } }]
  const events = [
    ...calls,
    observe({ kind: 'phase', phase: 'final' }),
    ...end,
    observe({ kind: 'phase', phase: 'end' }),
  ]
  const history = History.from(events.map((event, index) => ({ ...event, index, time: index }) as HistoryEvent))
  const judging = judgeVisit(history, { name: 'reads', steps: ['buy'], ignore: [], allow: [] })
  let next = judging.next()
  while (!next.done) {
    const view = runInTurn(next.value)
    const reads = next.value.watch === 'own-run' ? { shop: { status: 200, body } } : view.reads
    next = judging.next({ ...view, late: [{ afterS: 0, reads }], watchedS: 600 })
  }
  return next.value
}

test.each<[keyof typeof CALLS, number, string[], string]>([
  ['the second write fails', 1, [], 'correct'],
  ['the second write fails', 0, ['1 items'], 'correct'],
  ['the second write fails', 1, ['1 items'], 'partial-effect'],
  ['the second write fails', 0, [], 'partial-effect'],
  ['the step times out', 0, [], 'correct'],
  ['the step times out', 1, [], 'correct'],
  ['the step times out', 1, ['1 items'], 'partial-effect'],
  ['the second write is refused', 1, [], 'correct'],
  ['the second write is refused', 0, ['1 items'], 'refused-with-effect'],
  ['the second write is refused', 0, [], 'refused-with-effect'],
  ['one of two buyers is refused', 0, ['2 items'], 'correct'],
  ['one of two buyers is refused', 0, ['1 items'], 'race'],
  ['two buyers succeed', 0, ['1 items', '1 items'], 'correct'],
  ['two buyers succeed', 0, ['2 items', '2 items'], 'race'],
])('if %s, a cart of %i and the orders %j are judged as %s', (calls, cart, orders, expected) => {
  const verdict = judge(CALLS[calls], { cart, orders })
  expect(verdict.valid === false ? verdict.anomalies[0].type : verdict.valid === true && 'correct').toBe(expected)
})

test('the report says after which write a reference has stopped', () =>
  expect(Object(judge(CALLS['the second write is refused'], { cart: 2, orders: [] })).anomalies[0].summary).toMatch(
    /buy gets 409. Undisturbed, buy stops after write 1. Compared with that, shop.cart is 2 instead of 1/,
  ))
