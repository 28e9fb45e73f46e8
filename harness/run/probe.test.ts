import { expect, test } from 'vitest'
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { milliseconds, seconds, sleep } from '../base/clock.ts'
import { repeat } from './generators/index.ts'
import { Interpreter } from './interpreter.ts'
import { probe } from './probe.ts'

/** Probes a server that takes `workMs` for each call, one after the other, also if its client has given up. */
const probeServer = (workMs: number, backlogMs: number) => {
  const clock = new Scheduler()
  let idleAt = milliseconds(backlogMs)
  const invoke = async () => {
    idleAt = Math.max(idleAt, clock.now()) + milliseconds(workMs)
    await sleep(clock, idleAt - clock.now())
    return null
  }
  const safe = new Set<string>()
  const interpreter = new Interpreter<Call>({
    threads: 12,
    clock,
    safe,
    timeoutMs: 2000,
    nodeOf: () => 'n1',
    record: (event) => event as HistoryEvent,
    open: async () => ({ invoke, close: async () => {} }),
  })
  const generators = [repeat<Call>({ f: 'write', value: 1 })]
  const { signal } = new AbortController()
  return clock.run(probe({ interpreter, generators, safe, signal, goal: 'write', deadline: seconds(60) }))
}

test('the probe does not keep a server overloaded that answers one client in time', async () => {
  expect(await probeServer(400, 3000)).toMatchObject({ lacksWrite: false })
})

test('the probe keeps trying a server that answers nobody in time', async () => {
  const { lacksWrite, nodes } = await probeServer(2500, 0)
  expect(lacksWrite).toBe(true)
  expect(nodes.n1!.attempts).toBeGreaterThan(30)
})
