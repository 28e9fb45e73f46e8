import { expect, test } from 'vitest'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { monotonicMs, realClock } from '../base/clock.ts'
import { addDockerHostLoad, measureHostLoad } from './host-load.ts'

test('timers that fire on time show no starvation', async () => {
  const clock = new Scheduler()
  const stop = measureHostLoad(clock)
  await clock.run(new Promise<void>((resolve) => clock.after(1e9, resolve)))
  expect(stop()).toMatchObject({ lateShare: 0 })
})

test('a blocked event loop is measured as starvation', () => {
  const stop = measureHostLoad(realClock())
  for (const end = monotonicMs() + 400; monotonicMs() < end;);
  expect((stop() as { lateShare: number }).lateShare).toBeGreaterThan(0.7)
})

test.each([
  ['a higher load', async () => 20, 20],
  ['a lower load', async () => 1, 2],
  ['no answer', () => Promise.reject(new Error('gone')), 2],
])('the highest known load is reported if the Docker host gives %s', async (_, readLoad, loadPerCore) => {
  const own = { kind: 'host', lateShare: 0, loadPerCore: 2 } as const
  expect(await addDockerHostLoad(own, { readLoad })).toEqual({ ...own, loadPerCore })
})
