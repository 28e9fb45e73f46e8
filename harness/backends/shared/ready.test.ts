import { expect, test } from 'vitest'
import { awaitReady } from './ready.ts'
import { Scheduler } from './simulated/scheduler.ts'

/** Waits for a system that is ready after `readyS`, and returns the number of checks and the time of the last one. */
const countChecks = async (readyS: number, backsOff: boolean) => {
  const clock = new Scheduler()
  const times: number[] = []
  const ask = async (): Promise<void> => {
    times.push(clock.now() / 1e9)
    if (times.at(-1)! < readyS) throw new Error('starting')
  }
  const { signal } = new AbortController()
  const request = { clock, systemName: 'slow', nodes: [], deadlineMs: 120_000, signal }
  await clock.run(awaitReady({ ...request, ask, backsOff }))
  return { checks: times.length, lateS: times.at(-1)! - readyS }
}

test('backing off spares a slow system most checks, and notices its readiness at most a second late', async () => {
  const [steady, spared] = [await countChecks(60, false), await countChecks(60, true)]
  expect(spared.checks).toBeLessThan(steady.checks / 8)
  expect(spared.lateS).toBeLessThanOrEqual(1)
  expect((await countChecks(0.9, true)).lateS).toBeLessThan(0.06)
})
