import { expect, test } from 'vitest'
import { toUsualName } from './disturbance.ts'

const HEAD = 'api to ledger: POST charges HTTP Host'

test.each([
  ['the head alone', HEAD, [`${HEAD} order`], `${HEAD} order`],
  ['the head with its body', `${HEAD} order`, [HEAD], HEAD],
  ['another hash', `${HEAD} #8bbf`, [`${HEAD} #911a`], `${HEAD} #911a`],
  ['a head that fits two requests', HEAD, [`${HEAD} pay`, `${HEAD} refund`], HEAD],
  ['another body', `${HEAD} pay`, [`${HEAD} refund`], `${HEAD} pay`],
  ['another protocol', 'api to db: UPDATE orders', ['api to db: UPDATE orders SET paid'], 'api to db: UPDATE orders'],
])('a request with %s is counted under the right name', (_, name, usual, expected) => {
  expect(toUsualName(name, usual)).toBe(expected)
})
