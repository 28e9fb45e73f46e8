/** Which calls have an effect with a lifetime. `expiry.test.ts` has the experiments that use them. */
import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { listExpiring } from './lifetimes.ts'

const hasLifetime = (input: unknown, ending: object): boolean => {
  const common = { process: 0, node: 'api', f: 'hold' }
  const events = [
    { ...common, index: 0, time: 0, type: 'invoke', value: input },
    { ...common, index: 1, time: 1, type: 'ok', value: null, ...ending },
  ]
  return listExpiring(History.from(events as never), {}).has('hold')
}

test.each([
  [{ ttlMs: 2000 }, {}, true],
  [1, { value: { hold: { expires_at: 'soon' } } }, true],
  [1, { value: { holdExpiresAt: 5 } }, true],
  [1, { value: { expiresAt: null } }, false],
  [1, { value: { settled: true, expired: 0, note: 'ttl' } }, false],
  [{ cardExpiry: '12/30' }, { type: 'fail', error: 'POST /holds: 409 taken' }, false],
])('a call with the input %j and the end %j has a lifetime: %s', (input, ending, expected) => {
  expect(hasLifetime(input, ending)).toBe(expected)
})
