import { expect, test } from 'vitest'
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { milliseconds, seconds, sleep } from '../base/clock.ts'
import { limit, repeat } from './generators/index.ts'
import { Interpreter } from './interpreter.ts'
import { probe } from './probe.ts'

const writes = repeat<Call>({ f: 'write', value: 1 })

/**
 * Probes a server that takes `workMs` for each write, one after the other, also if its client has given up. It refuses
 * all other calls, and always has.
 */
const probeServer = (workMs: number, backlogMs: number, generators = [writes], deadline = seconds(60)) => {
  const clock = new Scheduler()
  let idleAt = milliseconds(backlogMs)
  const invoke = async ({ f }: Call) => {
    if (f !== 'write') throw new Error('404 page not found')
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
  const answeredKinds = new Set(['write'])
  const { signal } = new AbortController()
  return clock.run(probe({ interpreter, generators, safe, answeredKinds, signal, goal: 'write', deadline }))
}

test('the probe does not keep a server overloaded that answers one client in time', async () => {
  expect(await probeServer(400, 3000)).toMatchObject({ lacksWrite: false })
})

test('the probe keeps trying a server that answers nobody in time', async () => {
  const { lacksWrite, nodes } = await probeServer(2500, 0)
  expect(lacksWrite).toBe(true)
  expect(nodes.n1!.attempts).toBeGreaterThan(30)
})

test('after its deadline, the probe does not give up over calls that have never worked', async () => {
  const watches = limit(10, repeat<Call>({ f: 'watch', value: null }))
  expect(await probeServer(1, 0, [watches, writes], 0)).toMatchObject({ lacksWrite: false })
})
