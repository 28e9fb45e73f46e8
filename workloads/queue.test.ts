import { expect, test } from 'vitest'
import { seconds } from '../harness/base/clock.ts'
import { type Generator, type QueueCall, random } from '../harness/index.ts'
import { phases, timeLimit } from '../harness/run/generators/index.ts'
import { simulate } from '../harness/run/simulate-calls.ts'
import queue from './queue.ts'

/** Runs the workload against a queue that loses a message, repeats a message or hangs on one call in fifty. */
const runAndCheck = async (fault: 'none' | 'loses' | 'repeats' | 'hangs', level = 'at-least-once') => {
  const plan = queue.plan({
    random: random(1),
    threads: 3,
    options: { backlog: 10, 'drain-ms': 5000, settle: 1000 },
    claimed: level,
    level,
  })
  const elements: number[] = []
  const history = await simulate<QueueCall>({
    generator: phases(
      timeLimit(seconds(5), plan.generator as Generator<QueueCall>),
      plan.final as Generator<QueueCall>,
    ),
    safe: queue.safe,
    invoke: (call, _, nth) => {
      const isFaultyCall = nth % 50 === 49
      if (call.f === 'enqueue') {
        if (fault !== 'loses' || !isFaultyCall) elements.push(call.value)
        return { afterMs: fault === 'hangs' && isFaultyCall ? 2000 : 5 }
      }
      if (fault === 'hangs' && isFaultyCall) return { afterMs: 2000 }
      const value = elements[0] ?? null
      if (fault !== 'repeats' || !isFaultyCall) elements.shift()
      return { afterMs: 5, value }
    },
  })
  const verdict = plan.checkers['total-queue']!(history, { exceeded: () => undefined })
  return { verdict, left: elements.length }
}

test('the final phase drains the queue, even if calls hang', async () => {
  for (const fault of ['none', 'hangs'] as const) {
    const { verdict, left } = await runAndCheck(fault)
    expect(verdict).toMatchObject({ valid: true })
    expect(left).toBe(0)
  }
})

test('a queue that loses messages is a violation', async () => {
  expect((await runAndCheck('loses')).verdict).toMatchObject({ anomalies: [{ type: 'lost' }] })
})

test('a duplicate is allowed under at-least-once, and is a violation under linearizable', async () => {
  expect((await runAndCheck('repeats')).verdict.valid).toBe(true)
  expect((await runAndCheck('repeats', 'linearizable')).verdict).toMatchObject({
    anomalies: [{ type: 'duplicated' }],
  })
})
