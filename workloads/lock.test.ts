import { expect, test } from 'vitest'
import type { Call, HistoryEvent } from '../checkers/core/history/history.ts'
import { milliseconds, realClock, seconds } from '../harness/base/clock.ts'
import type { OptionValues } from '../harness/index.ts'
import { DefiniteError, type LockCall, random } from '../harness/index.ts'
import type { Generator } from '../harness/plugin/generator.ts'
import { once, sequence, timeLimit } from '../harness/run/generators/index.ts'
import { Interpreter } from '../harness/run/interpreter.ts'
import { simulate } from '../harness/run/simulate-calls.ts'
import lock from './lock.ts'

const defaults = Object.fromEntries(Object.entries(lock.options).map(([name, option]) => [name, option.default]))

/**
 * Runs the workload against a simulated lock server. A `forgetful` server expires leases after a tenth of their
 * duration.
 */
const run = async (options: OptionValues, server: 'sound' | 'forgetful' = 'sound') => {
  const plan = lock.plan({
    random: random(1),
    threads: 3,
    options: { ...defaults, ...options },
    claimed: 'best-effort',
    level: 'linearizable-writes',
  })
  const leaseFraction = server === 'sound' ? 1 : 0.1
  const leases = new Map<unknown, { readonly by: number; readonly until: number }>()
  let now = 0
  const trackTime = (generator: Generator<LockCall>): Generator<LockCall> => ({
    step(context) {
      now = context.time
      const step = generator.step(context)
      return step.kind === 'done' ? step : { ...step, next: trackTime(step.next) }
    },
    update: (context, event) => trackTime(generator.update(context, event)),
  })
  const history = await simulate<LockCall>({
    threads: 3,
    generator: timeLimit(seconds(20), trackTime(plan.generator as Generator<LockCall>)),
    invoke: (call, process) => {
      const lease = leases.get(call.key)
      const isHolder = lease?.by === process
      if (call.f === 'release') {
        if (isHolder) leases.delete(call.key)
        return { afterMs: 1 }
      }
      if (lease !== undefined && !isHolder && lease.until > now)
        return { afterMs: 1, throws: new DefiniteError('somebody holds it') }
      leases.set(call.key, {
        by: process,
        until: now + milliseconds(call.value.ttlMs * leaseFraction),
      })
      return { afterMs: 1 }
    },
  })
  const verdict = plan.checkers['lock-safety']!(history, { exceeded: () => undefined })
  const acquired = [...history].filter(({ f, type }) => f === 'acquire' && type === 'ok')
  return { verdict, acquired }
}

test('threads take turns, and every one of them gets the lock', async () => {
  const { verdict, acquired } = await run({})
  expect(verdict.valid).toBe(true)
  expect(acquired.length).toBeGreaterThan(20)
  expect(new Set(acquired.map(({ process }) => process)).size).toBe(3)
})

test('a server that expires leases early is caught with two holders', async () => {
  const { verdict } = await run({}, 'forgetful')
  expect(verdict).toMatchObject({ valid: false, anomalies: [{ type: 'two-holders' }] })
})

test('a client that stalls past its lease causes two holders, unless clients check their lease', async () => {
  const stalls = { 'stall-ms': 3000 }
  const ignored = await run({ ...stalls, lease: 'ignored' })
  expect(ignored.verdict).toMatchObject({ valid: false, anomalies: [{ type: 'two-holders' }] })
  const obeyed = await run({ ...stalls, lease: 'obeyed' })
  expect(obeyed.verdict.valid).toBe(true)
})

test('with two locks, both are acquired and the history is valid', async () => {
  const { verdict, acquired } = await run({ locks: 2 })
  expect(verdict.valid).toBe(true)
  expect(new Set(acquired.map(({ key }) => key)).size).toBe(2)
})

test('a guarded client names the node that served a call, but none for a call that it did not send', async () => {
  const { guard } = lock.plan({
    random: random(1),
    threads: 1,
    options: defaults,
    claimed: 'best-effort',
    level: 'linearizable-writes',
  })
  const client = guard!({ invoke: async () => null, close: async () => {}, servedBy: () => 'n2' })
  const acquire: LockCall = { f: 'acquire', key: 0, value: { ttlMs: 100 } }
  const { signal } = new AbortController()
  await client.invoke(acquire, signal)
  expect(client.servedBy?.()).toBe('n2')
  await expect(client.invoke(acquire, signal)).rejects.toThrow('this client holds lock 0')
  expect(client.servedBy?.()).toBeUndefined()
})

test('a holder keeps its session if it is asked to acquire again, and releases its own lock at the end', async () => {
  const context = { random: random(1), threads: 1, claimed: 'best-effort', level: 'linearizable-writes' } as const
  const plan = lock.plan({ ...context, options: { ...defaults, 'ttl-ms': 60_000 } })
  const seen: string[] = []
  const interpreter = new Interpreter<Call>({
    threads: 1,
    clock: realClock(),
    open: async () =>
      plan.guard!({
        invoke: async ({ f, key }) => void seen.push(`${f} ${key}`),
        close: async () => void seen.push('close'),
      }),
    nodeOf: () => 'n1',
    safe: new Set(),
    timeoutMs: 10_000,
    record: (event) => {
      plan.observe!(event as HistoryEvent)
      return event as HistoryEvent
    },
  })
  const acquire = once<LockCall>({ f: 'acquire', key: 7, value: { ttlMs: 100 } })
  const { signal } = new AbortController()
  await interpreter.run(sequence(acquire, acquire, once<LockCall>({ f: 'release', key: 0, value: null })), signal)
  await interpreter.run(plan.final as Generator<LockCall>, signal)
  expect(seen).toEqual(['acquire 7', 'release 7'])
})
