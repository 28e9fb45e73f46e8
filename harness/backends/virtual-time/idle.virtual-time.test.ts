import { expect, test } from 'vitest'
import type { IdleTime } from '../../../checkers/shared/departures.ts'
import { seconds } from '../../base/clock.ts'
import { letIdle } from './idle.ts'
import { runSupervised } from './testing/supervised.ts'

/** Lets a Python script idle from its first second on. It must outlive the idle time. */
const idle = async (script: string, forS: number, staysAwake = false) => {
  let idled: Promise<IdleTime> | undefined
  let systemCalls = 0
  const { output, digest } = await runSupervised(['python3', '-S', '-c', script], {
    onStart: (_, supervisor, clock) =>
      void clock.after(seconds(1), () => {
        idled = letIdle({ supervisor, clock }, ['n1'], { forS, staysAwake, signal: new AbortController().signal })
      }),
    onOutput: (_, supervisor) => {
      systemCalls = supervisor.systemCalls
    },
  })
  return { ...(await idled!), output, digest, systemCalls }
}

test('a system that sleeps stays awake for a day, and each kind of its timers is listed once', async () => {
  const { suspension, timers, forS } = await idle(
    `
import signal, time
signal.signal(signal.SIGALRM, lambda *_: None)
signal.alarm(5000)
for _ in range(145): time.sleep(600)`,
    86_400,
  )
  expect([forS, suspension]).toEqual([86_400, undefined])
  expect(timers.map(({ node, afterS }) => [node, Math.round(afterS)])).toEqual([
    ['n1', 4999],
    ['n1', 599],
  ])
})

const poll = (lifeS: number) => `
import time
start = last = time.monotonic()
longest = 0
while last < start + ${lifeS}:
    time.sleep(0.01)
    longest, last = max(longest, time.monotonic() - last), time.monotonic()
print(round(longest))`

test('a system that polls is suspended at the same call in each run, and wakes before the end', async () => {
  const [first, second] = [await idle(poll(86_402), 86_400), await idle(poll(86_402), 86_400)]
  const { afterS, forS } = first.suspension!
  expect(afterS + forS).toBeCloseTo(86_380)
  expect(Number(first.output)).toBe(Math.round(forS))
  expect(first.systemCalls).toBeLessThan(50_000)
  expect(second).toEqual(first)
})

test('a system that must stay awake is not suspended beyond the budget', async () => {
  const { suspension, output, systemCalls } = await idle(poll(502), 500, true)
  expect([suspension, output]).toEqual([undefined, '0\n'])
  expect(systemCalls).toBeGreaterThan(45_000)
})
