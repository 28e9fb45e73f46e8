import { expect, test } from 'vitest'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { AlwaysFailingDetector } from './hopeless.ts'

/** Ends a call every 50 ms for 20 s. Returns when the run would have ended, s. */
const findEndS = (complete: (nth: number) => Partial<HistoryEvent>): number | undefined => {
  const hopeless = new AlwaysFailingDetector()
  for (let nth = 0; nth < 400; nth++) {
    const event = { index: nth, process: 0, f: 'order', type: 'fail', value: null, time: nth * 5e7 }
    if (hopeless.handleEvent({ ...event, ...complete(nth) } as HistoryEvent)) return nth / 20
  }
  return undefined
}

test.each([{ error: 'HTTP 401: log in' }, { value: 'POST /order: 404 no route' }])(
  'an operation that only gets %j ends the run after 5 s',
  (refusal) => expect(findEndS(() => refusal)).toBe(5),
)

test('one success shows that the refusals are answers', () => {
  expect(findEndS((nth) => (nth === 90 ? { type: 'ok' } : { error: 'HTTP 404' }))).toBeUndefined()
})

test.each([
  'HTTP 503: no leader',
  'POST /refund: 422 nothing to refund',
  'POST /order: 500 upstream said HTTP 404',
  'HTTP 409',
  'connect ECONNREFUSED 198.18.0.1:404',
  'timeout after 404 ms',
])('a correct test may get "%s", so the run goes on', (error) => expect(findEndS(() => ({ error }))).toBeUndefined())
