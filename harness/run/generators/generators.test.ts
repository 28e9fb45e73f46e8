import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Call, History } from '../../../checkers/core/history/history.ts'
import { milliseconds, seconds } from '../../base/clock.ts'
import { simulate } from '../simulate-calls.ts'
import {
  done,
  eachThread,
  iterate,
  later,
  limit,
  mix,
  once,
  perKey,
  phases,
  repeat,
  reserve,
  script,
  sequence,
  stagger,
  stream,
  timeLimit,
  untilAgreed,
  untilOk,
} from './index.ts'
import { staggerInBursts } from './limits.ts'

const call = (f: string): Call => ({ f, value: null })
const named = (history: History, type = 'invoke') =>
  [...history].filter((event) => event.type === type).map(({ f }) => f)
const invocations = (history: History) => [...history].filter(({ type }) => type === 'invoke')

describe('number and order of calls', () => {
  test('sequence emits the calls of once, limit and done in order', async () => {
    const generator = sequence<Call>(once(call('a')), limit(2, repeat(call('b'))), done, once(call('c')))
    expect(named(await simulate({ generator }))).toEqual(['a', 'b', 'b', 'c'])
  })

  test('iterate passes its state along and ends when next returns undefined', async () => {
    const generator = iterate(0, (n): readonly [Call, number] | undefined =>
      n === 3 ? undefined : [{ f: 'add', value: n }, n + 1],
    )
    const history = await simulate({ generator })
    expect(invocations(history).map(({ value }) => value)).toEqual([0, 1, 2])
  })

  test('a script counts time from its start, even if its first call is due later', async () => {
    const calls = [300, 500].map((ms) => ({ thread: 0, at: milliseconds(ms), call: call('a') }))
    const history = await simulate({ generator: timeLimit(seconds(1), script(calls)) })
    expect(invocations(history).map(({ time }) => time)).toEqual([3e8, 5e8])
  })

  test('a script leaves out a call whose thread is busy for longer than it may wait', async () => {
    const waits = { slow: 0, impatient: 80, patient: 100 }
    const calls = Object.entries(waits).map(([f, ms], nth) => ({
      thread: 0,
      at: milliseconds(10 * nth),
      maxWait: milliseconds(ms),
      call: call(f),
    }))
    const history = await simulate({ generator: script(calls), invoke: () => ({ afterMs: 100 }) })
    expect(named(history)).toEqual(['slow', 'patient'])
  })

  test('later delays the calls of its generator', async () => {
    const history = await simulate({ generator: later(seconds(2), limit(2, repeat(call('a')))) })
    expect(invocations(history).map(({ time }) => time >= 2e9)).toEqual([true, true])
  })

  test('a phase begins only after every call of the previous phase has completed', async () => {
    const history = await simulate({
      threads: 4,
      generator: phases(limit(4, repeat(call('write'))), limit(4, repeat(call('read')))),
      invoke: (_, __, nth) => ({ afterMs: 10 + 20 * (nth % 4) }),
    })
    const firstRead = invocations(history).find(({ f }) => f === 'read')!
    const writes = [...history].filter(({ f, type }) => f === 'write' && type === 'ok')
    expect(writes).toHaveLength(4)
    expect(writes.every(({ index }) => index < firstRead.index)).toBe(true)
  })

  test('perKey works through 20,000 keys without overflowing the stack', async () => {
    const generator = limit(
      20_000,
      perKey(2, () => once(call('read'))),
    )
    expect(invocations(await simulate({ threads: 4, generator }))).toHaveLength(20_000)
  })
})

describe('time', () => {
  test('stagger keeps its rate within 5 % over 2,000 calls', async () => {
    const history = await simulate({
      threads: 10,
      generator: limit(2000, stagger(milliseconds(5), stream(7), repeat(call('read')))),
    })
    const last = invocations(history).at(-1)!.time / 1e6
    expect(last).toBeGreaterThan(2000 * 5 * 0.95)
    expect(last).toBeLessThan(2000 * 5 * 1.05)
  })

  test('staggerInBursts keeps the rate, and starts a quarter of the calls with the one before', async () => {
    const history = await simulate({
      threads: 10,
      generator: limit(4000, staggerInBursts(milliseconds(5), stream(7), repeat(call('read')))),
    })
    const times = invocations(history).map(({ time }) => time / 1e6)
    expect(times.at(-1)! / (4000 * 5)).toBeCloseTo(1, 1)
    expect(new Set(times).size / 4000).toBeCloseTo(0.75, 1)
  })

  test('after a long stall, stagger emits only a short burst of calls', async () => {
    const history = await simulate({
      threads: 1,
      timeoutMs: 10_000,
      generator: limit(100, stagger(milliseconds(10), stream(7), repeat(call('read')))),
      invoke: (_, __, nth) => ({ afterMs: nth === 0 ? 5000 : 0 }),
    })
    const burst = invocations(history).filter(({ time }) => time > seconds(5) && time < seconds(5.02))
    expect(burst.length).toBeLessThanOrEqual(25)
  })

  test('no call starts at or after the time limit', async () => {
    const generator = timeLimit(seconds(1), stagger(milliseconds(3), stream(1), repeat(call('read'))))
    const times = invocations(await simulate({ generator })).map(({ time }) => time)
    expect(Math.max(...times)).toBeLessThan(seconds(1))
    expect(times.length).toBeGreaterThan(200)
  })
})

describe('assignment of calls to threads', () => {
  test('reserve runs each generator only on its own threads', async () => {
    const history = await simulate({
      threads: 5,
      generator: limit(200, reserve([[2, repeat(call('write'))]], repeat(call('read')))),
    })
    for (const { f, process } of invocations(history)) expect(f).toBe((process as number) < 2 ? 'write' : 'read')
  })

  test('eachThread gives every thread its own copy of the generator', async () => {
    const history = await simulate({
      threads: 4,
      generator: eachThread(sequence(once(call('a')), once(call('b')))),
    })
    const seen = new Map<unknown, string[]>()
    for (const { process, f } of invocations(history)) seen.set(process, [...(seen.get(process) ?? []), f])
    expect([...seen.values()]).toEqual([
      ['a', 'b'],
      ['a', 'b'],
      ['a', 'b'],
      ['a', 'b'],
    ])
  })

  test('untilOk retries on each thread until that thread gets an ok', async () => {
    const history = await simulate({
      threads: 2,
      safe: ['read'],
      generator: eachThread(untilOk(limit(10, repeat(call('read'))))),
      invoke: (_, __, nth) => (nth < 5 ? { afterMs: 1, throws: new Error('no') } : { afterMs: 1 }),
    })
    expect(named(history, 'ok')).toHaveLength(2)
    expect(named(history, 'fail')).toHaveLength(5)
  })
})

describe('keys', () => {
  test('perKey never uses more than the given number of threads on one key', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 5 }), async (threads, perGroup) => {
        const generator = limit(
          150,
          perKey(perGroup, () => limit(10, repeat(call('read')))),
        )
        const history = await simulate({ threads, generator })
        const users = new Map<unknown, Set<unknown>>()
        for (const { key, process } of invocations(history))
          users.set(key, new Set([...(users.get(key) ?? []), process]))
        for (const processes of users.values()) expect(processes.size).toBeLessThanOrEqual(perGroup)
        const counts = invocations(history).filter(({ key }) => key === 0)
        expect(counts.length).toBeLessThanOrEqual(10)
      }),
      { numRuns: 40 },
    )
  })

  test('a group moves on only when every call on its key has completed', async () => {
    const history = await simulate({
      threads: 3,
      generator: limit(
        30,
        perKey(3, () => limit(5, repeat(call('read')))),
      ),
      invoke: (_, __, nth) => ({ afterMs: 1 + ((nth * 7) % 40) }),
    })
    const last = new Map<unknown, number>()
    for (const { key, time } of history) last.set(key, time)
    for (const { key, time } of invocations(history))
      if (Number(key) > 0) expect(time).toBeGreaterThanOrEqual(last.get(Number(key) - 1)!)
  })
})

describe('mix', () => {
  test('picks all generators about equally often', async () => {
    const generator = limit(
      3000,
      mix(
        stream(3),
        ['a', 'b', 'c'].map((f) => repeat(call(f))),
      ),
    )
    const names = named(await simulate({ generator }))
    for (const f of ['a', 'b', 'c']) expect(names.filter((name) => name === f).length).toBeGreaterThan(900)
  })

  test('drops a finished generator and skips a waiting one', async () => {
    const waiting = later(seconds(50), repeat(call('slow')))
    const generator = timeLimit(
      seconds(10),
      mix(stream(3), [once(call('once')), waiting, limit(50, repeat(call('a')))]),
    )
    const names = named(await simulate({ generator }))
    expect(names.filter((name) => name === 'a')).toHaveLength(50)
    expect(names.filter((name) => name === 'once')).toHaveLength(1)
    expect(names).not.toContain('slow')
  })
})

test('the same seed gives the same history', async () => {
  const make = () =>
    simulate({
      threads: 7,
      generator: limit(
        500,
        stagger(
          milliseconds(2),
          stream(9),
          perKey(3, (key) => limit(20, mix(stream(key), [repeat(call('read')), repeat(call('write'))]))),
        ),
      ),
      invoke: (_, __, nth) => ({ afterMs: (nth * 13) % 30 }),
    })
  expect([...(await make())]).toEqual([...(await make())])
})

describe('untilAgreed', () => {
  const reads = async (caughtUpAt: number, withinMs: number) => {
    const withinNs = milliseconds(withinMs)
    const generator = untilAgreed({ reads: [call('read')], seen: String, withinNs })
    // The third replica returns a stale value until `caughtUpAt` reads have been made in total.
    const invoke = (_: Call, client: number, nth: number) => ({
      afterMs: 10,
      value: client === 2 && nth < caughtUpAt ? 'old' : 'new',
    })
    return invocations(await simulate({ generator, invoke }))
  }

  test('replicas that agree are read once', async () => {
    expect(await reads(0, 1000)).toHaveLength(3)
  })

  test('replicas that differ are all read again, after a pause', async () => {
    const again = await reads(6, 1000)
    expect(again).toHaveLength(9)
    expect(again.map(({ time }) => Math.floor(time / 1e8))).toEqual([0, 0, 0, 2, 2, 2, 5, 5, 5])
  })

  /** Counts the rounds when three threads agree with each other but miss `missing[n]` updates in round n. */
  const countRounds = async (missing: readonly number[], isLateWrong = false) => {
    const generator = untilAgreed({
      reads: [call('read')],
      seen: String,
      countMissing: Number,
      withinNs: milliseconds(1000),
      isLateWrong,
    })
    const invoke = (_: Call, __: number, nth: number) => ({
      afterMs: 10,
      value: missing[Math.floor(nth / 3)] ?? missing.at(-1),
    })
    return invocations(await simulate({ generator, invoke })).length / 3
  }

  test('replicas that agree but miss an update are read until it arrives or the settling time ends', async () => {
    expect(await countRounds([2, 2, 0])).toBe(3)
    expect(await countRounds([2])).toBe(5)
  })

  test('if updates must not be late, reads go on only while updates keep arriving', async () => {
    expect(await countRounds([3, 2, 1, 0], true)).toBe(4)
    expect(await countRounds([2], true)).toBe(2)
  })

  test('replicas that never converge are read until the settling time ends', async () => {
    expect(await reads(Number.POSITIVE_INFINITY, 700)).toHaveLength(12)
  })
})
