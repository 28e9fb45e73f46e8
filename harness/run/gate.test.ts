import { expect, test } from 'vitest'
import type { Call } from '../../checkers/core/history/history.ts'
import { milliseconds, seconds } from '../base/clock.ts'
import type { Generator } from '../plugin/generator.ts'
import { PollingGate, withIdleThreads } from './gate.ts'
import { later, limit, once, perKey, phases, repeat, timeLimit } from './generators/index.ts'
import { simulate } from './simulate-calls.ts'

const POLL: Call = { f: 'poll', value: null }

/** Returns the times of one client's calls, each of which takes 1 ms; in ms. */
const poll = async (generator: Generator, answer: (nth: number) => unknown): Promise<readonly number[]> => {
  const history = await simulate({
    threads: 1,
    generator: withIdleThreads(generator, new PollingGate()),
    invoke: (_call, _process, nth) => ({ afterMs: 1, value: answer(nth) }),
  })
  return [...history.operations()].map(({ invoke }) => invoke.time / 1e6)
}

test.each([1, 2])('a client that keeps getting the same %i answers slows down, and polls to the end', async (kinds) => {
  const times = await poll(timeLimit(seconds(10), repeat(POLL)), (nth) => [nth % kinds])
  expect(times.length).toBeLessThan(200)
  expect(times.at(-1)).toBeGreaterThan(9800)
})

test('a new answer restores the full speed', async () => {
  const times = await poll(timeLimit(seconds(1), repeat(POLL)), (nth) => Math.max(nth, 40))
  expect([times[40]! - times[39]!, times[42]! - times[41]!]).toEqual([39, 1])
})

test('a generator with pauses of its own keeps its pace', async () => {
  const rounds = Array.from({ length: 50 }, () => later(milliseconds(19), once(POLL)))
  expect((await poll(phases(...rounds), () => 0)).at(-1)).toBe(999)
})

test('a client that must rest does not keep the others from their next key', async () => {
  const gate = { idleUntil: (thread: number) => (thread === 1 ? seconds(9) : 0), handleEvent() {} }
  const calls = timeLimit(
    milliseconds(30),
    perKey(2, () => limit(1, repeat(POLL))),
  )
  const history = await simulate({ threads: 2, generator: withIdleThreads(calls, gate) })
  expect([...history.operations()].map(({ invoke }) => invoke.key)).toEqual([0, 1, 2])
})
