import { expect, test } from 'vitest'
import { unlimited } from '../../../checkers/core/checker.ts'
import { createCrashChecker } from '../../../checkers/run/processes.ts'
import type { Observation } from '../../../checkers/shared/fault-events.ts'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import { buildRunHistory, observationEvents } from '../../../checkers/testing/run-histories.ts'
import { seconds, sleep } from '../../base/clock.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import { Scheduler } from './simulated/scheduler.ts'
import { type SupervisedContainer, Supervision } from './supervision.ts'

/** Supervises one container. `starts` gets the time of each start, ms. */
const supervise = (traits: Partial<SupervisedContainer>) => {
  const clock = new Scheduler()
  const starts: number[] = []
  const reported: Observation[] = []
  const start = async (names = ['api']) => void starts.push(...names.map(() => clock.now() / 1e6))
  const supervision = new Supervision(clock, [{ name: 'api', isHelper: false, start, ...traits }])
  const nothing = async () => {}
  const processes = supervision.wrap({
    start,
    kill: nothing,
    pause: nothing,
    state: async () => ({ state: 'gone' }),
  } as unknown as Processes)
  const exit = (exitCode: number, upMs = 0) =>
    supervision.handleExit({ kind: 'exit', node: 'api', exitCode, upMs }, (one) => reported.push(one))
  const wait = (forS = 1) => clock.run(sleep(clock, seconds(forS)))
  return { supervision, starts, reported, processes, exit, wait }
}

test('the pause before a restart doubles, until a process has run for ten seconds', async () => {
  const { starts, exit, wait } = supervise({ restart: 'on-failure' })
  for (const upMs of [0, 0, 0, 10_000]) {
    exit(1, upMs)
    await wait()
  }
  expect(starts).toEqual([100, 1200, 2400, 3100])
})

test('a node that a fault has killed stays down until its heal', async () => {
  const { starts, processes, exit, wait } = supervise({ restart: 'always' })
  exit(0)
  await processes.kill(['api'])
  await wait()
  await processes.start(['api'])
  expect(starts).toEqual([1000])
})

test('a pause takes effect on a node that waits for its restart', async () => {
  const { starts, processes, exit, wait } = supervise({ restart: 'always' })
  exit(0)
  await processes.pause(['api'])
  await wait()
  expect(starts).toEqual([0])
})

test('a heal does not run a job again', async () => {
  const { starts, reported, processes, exit } = supervise({
    restart: 'on-failure',
    mayFinish: true,
  })
  exit(0)
  await processes.start(['api'])
  expect([starts, reported]).toMatchObject([[], [{ hasFinished: true }]])
})

testExcuse('finished-job', 'a service that may finish, and fails', () => {
  const { reported, exit } = supervise({ mayFinish: true })
  exit(1)
  const history = buildRunHistory(...reported.map((one) => observationEvents(1, one)))
  return createCrashChecker({ mayRefuseTornFiles: true })(history, unlimited).valid
})

test("a helper's crash is reported, and the end of its work is not", () => {
  const { reported, exit } = supervise({ isHelper: true, restart: 'no', mayFinish: true })
  exit(0)
  exit(3)
  expect(reported).toEqual([{ kind: 'exit', node: 'api', exitCode: 3, upMs: 0 }])
})

test('a container stays down after its last allowed restart', async () => {
  const { starts, reported, exit, wait } = supervise({ restart: 'on-failure', maxRestarts: 1 })
  for (const _ of [1, 2]) {
    exit(1)
    await wait()
  }
  expect([starts, reported.map((one) => 'isSupervised' in one)]).toEqual([[100], [true, false]])
})

test('a scheduled job starts at its times unless it still runs, and a failure is tried again and is no crash', async () => {
  const schedule = { cron: '* * * * *' }
  const { supervision, starts, reported, exit, wait } = supervise({
    restart: 'on-failure',
    schedule,
  })
  supervision.startSchedules(Date.parse('2030-01-01T00:00:50Z'), (one) => reported.push(one))
  await wait(80)
  exit(1)
  await wait()
  exit(0)
  await wait(50)
  exit(0)
  supervision.stop()
  await wait(200)
  expect(starts).toEqual([10_000, 80_100, 130_000])
  expect(new Set(reported.map(({ kind }) => kind))).toEqual(new Set(['scheduled-job']))
})
