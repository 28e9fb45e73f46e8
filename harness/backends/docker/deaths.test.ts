import { expect, test } from 'vitest'
import { parseKeepaliveMs } from './deaths.ts'

test.each([
  ['timer:(keepalive,119min,0)', 7_140_000],
  ['timer:(keepalive,1min5sec,0)', 65_000],
  ['timer:(keepalive,14sec,0)', 14_000],
  ['timer:(keepalive,2.100ms,0)', 2100],
  ['timer:(keepalive,080ms,1)', 80],
  ['timer:(on,200ms,0)', undefined],
  ['', undefined],
])('the time until a keepalive is read from "%s"', (timer, ms) => {
  expect(parseKeepaliveMs(`ESTAB 0 0 10.0.0.1:4000 10.0.0.2:80 ${timer}`)).toBe(ms)
})
