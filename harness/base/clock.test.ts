import { expect, test } from 'vitest'
import { milliseconds, realClock, sleep } from './clock.ts'

test('a callback never runs before `after` has returned, however short the delay', () => {
  const clock = realClock()
  for (let ns = -2; ns < 20_000; ns++) {
    let called = false
    const cancel = clock.after(ns % 1000, () => {
      called = true
    })
    expect(called).toBe(false)
    cancel()
  }
})

test('a callback runs once, and not too early', async () => {
  const clock = realClock()
  for (const ns of [0, 1, 1000, milliseconds(0.5), milliseconds(1.5), milliseconds(12)]) {
    const begun = clock.now()
    await sleep(clock, ns)
    expect(clock.now() - begun).toBeGreaterThanOrEqual(ns)
  }
})

test('a restart resets the clock to zero and does not affect pending sleeps', async () => {
  const clock = realClock()
  await sleep(clock, milliseconds(20))
  const waiting = sleep(clock, milliseconds(5))
  const before = clock.now()
  clock.restart()
  expect(clock.now()).toBeLessThan(before)
  await waiting
  expect(clock.now()).toBeGreaterThan(0)
})

test('a cancelled callback does not run', async () => {
  const clock = realClock()
  let calls = 0
  for (const ns of [0, 1000, milliseconds(3)]) clock.after(ns, () => calls++)()
  await sleep(clock, milliseconds(10))
  expect(calls).toBe(0)
})

test('an abort ends a sleep', async () => {
  await sleep(realClock(), milliseconds(60_000), AbortSignal.timeout(5))
  await sleep(realClock(), milliseconds(60_000), AbortSignal.abort())
})

test('time is an integer and never runs backwards', () => {
  const clock = realClock()
  let last = clock.now()
  for (let n = 0; n < 10_000; n++) {
    const now = clock.now()
    expect(Number.isInteger(now) && now >= last).toBe(true)
    last = now
  }
})
