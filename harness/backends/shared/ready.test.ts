import { expect, test } from 'vitest'
import { awaitReady, type StartingNode } from './ready.ts'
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

interface Script extends Pick<StartingNode, 'restartPolicy' | 'maxRestarts' | 'isOneShot'> {
  /** The exit code of a process that starts at this time; undefined if it keeps running. */
  exitCodeAt(startS: number): number | undefined
  readonly isHelper?: true
  readonly isStart?: false
}

/**
 * Waits for a system whose own check always passes. Returns the times of the node's restarts, and the error if there is
 * one.
 */
const startScripted = async ({ exitCodeAt, isHelper, isStart, ...traits }: Script) => {
  const clock = new Scheduler()
  const restartsS: number[] = []
  const node: StartingNode = {
    ...traits,
    name: 'api',
    address: '192.0.2.1',
    start: async () => void restartsS.push(clock.now() / 1e9),
    readExitCode: async () => exitCodeAt(restartsS.at(-1) ?? 0),
    readLastLines: async () => ['no database'],
  }
  const waiting = awaitReady({
    clock,
    systemName: 'shop',
    nodes: isHelper ? [] : [node],
    helpers: isHelper ? [node] : [],
    isStart: isStart ?? true,
    deadlineMs: 60_000,
    signal: new AbortController().signal,
    ask: async () => {
      if (isStart === false) throw new Error('down')
    },
  })
  const error = await clock.run(waiting.catch((error: unknown) => error))
  return { restartsS, error }
}

test('a supervised node that crashes until its database is up is restarted with growing pauses', async () => {
  const exitCodeAt = (startS: number) => (startS < 8 ? 1 : undefined)
  const outcome = await startScripted({ restartPolicy: 'always', exitCodeAt })
  expect(outcome).toEqual({ restartsS: [2, 5, 10], error: undefined })
})

test('a supervised node that always crashes ends the start after five restarts, with its log', async () => {
  const { error } = await startScripted({ restartPolicy: 'always', exitCodeAt: () => 3 })
  expect(error).toMatchObject({
    reason: 'api (exit code 3, after 5 restarts) ended',
    log: ['api: no database'],
  })
})

test('a node gets as many restarts as it declares', async () => {
  const exitCodeAt = (startS: number) => (startS < 38 ? 1 : undefined)
  const { restartsS, error } = await startScripted({
    restartPolicy: 'on-failure',
    maxRestarts: 10,
    exitCodeAt,
  })
  expect([restartsS.length > 5, error]).toEqual([true, undefined])
})

test.each<[string, Partial<Script>]>([
  ['without a supervisor', {}],
  ['after the first start', { restartPolicy: 'always', isStart: false }],
])('a node that exits %s is not restarted', async (_, script) => {
  const outcome = await startScripted({ ...script, exitCodeAt: () => 1 })
  expect(outcome).toMatchObject({ restartsS: [], error: { reason: 'api (exit code 1) ended' } })
})

test('a one-shot helper is retried until it succeeds, and the system is not ready while it runs', async () => {
  const job = { restartPolicy: 'on-failure', isOneShot: true, isHelper: true } as const
  const retried = await startScripted({ ...job, exitCodeAt: (startS) => (startS === 0 ? 1 : 0) })
  expect(retried).toEqual({ restartsS: [2], error: undefined })
  const endless = await startScripted({ ...job, exitCodeAt: () => undefined })
  expect(endless.error).toMatchObject({ reason: 'api has not completed' })
})
