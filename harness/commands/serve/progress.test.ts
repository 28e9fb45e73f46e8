import { expect, test } from 'vitest'
import { ProgressCounter } from './progress.ts'

const done = (second: number, f = 'read') =>
  ({ index: 0, time: second * 1e9, process: 0, type: 'ok', f, value: null }) as const

test('okPerSecond covers the last minute and ends with the current second', () => {
  const counter = new ProgressCounter()
  for (const second of [0, 0, 5]) counter.add(done(second))
  expect(counter.progress.okPerSecond).toEqual([2, 0, 0, 0, 0, 1])
  for (let second = 6; second < 200; second++) counter.add(done(second))
  counter.add(done(199))
  expect(counter.progress.okPerSecond).toEqual([...Array.from({ length: 59 }, () => 1), 2])
})

test('operation kinds beyond the limit are grouped, and every operation is still counted', () => {
  const counter = new ProgressCounter()
  for (let kind = 0; kind < 1000; kind++) counter.add(done(1, `kind ${kind}`))
  counter.add(done(2, 'kind 0'))
  const { kinds } = counter.progress
  expect(kinds[0]).toMatchObject({ f: 'kind 0', ok: 2 })
  expect(kinds.length).toBeLessThan(60)
  expect(kinds.reduce((sum, { ok }) => sum + ok, 0)).toBe(1001)
})

test('the warnings that are no longer shown are counted', () => {
  const counter = new ProgressCounter()
  for (const message of 'abcdefg')
    counter.add({
      index: 0,
      time: 0,
      process: 'nemesis',
      type: 'info',
      f: 'observe',
      value: { kind: 'warning', message },
    })
  expect(counter.progress.warnings).toEqual(['2 earlier warnings are not shown.', ...'cdefg'])
})
