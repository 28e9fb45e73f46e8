import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Limits } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { linearizable } from '../../strong-consistency/linearizable/index.ts'
import { findWitness } from '../../strong-consistency/linearizable/witness.ts'
import { bruteForceLinearizable } from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import queue from '../queue.ts'

interface Shape {
  readonly operations: number
  readonly threads: number
  /** The percentage of operations that are dequeues. */
  readonly removals: number
  readonly unknown?: number
  /** Whether one dequeue returns the wrong element. */
  readonly wrong?: boolean
}

/** Simulates concurrent threads on a correct queue, using only the elements 1, 2 and 3. */
const simulateQueue = (seed: number, { operations, threads, removals, unknown = 0, wrong }: Shape) => {
  let random = seed * 7919 + 13
  const randomBelow = (bound: number): number => {
    random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((random / 2 ** 32) * bound)
  }
  const events: EventInput[] = []
  const items: number[] = []
  const open = new Map<number, { f: string; value: number | null; done: boolean }>()
  const process = Array.from({ length: threads }, (_, thread) => thread)
  for (let invoked = 0; invoked < operations || open.size > 0;) {
    const thread = randomBelow(threads)
    const pending = open.get(thread)
    if (pending === undefined) {
      if (invoked++ >= operations) continue
      const value = randomBelow(100) < removals ? null : 1 + randomBelow(3)
      const f = value === null ? 'dequeue' : 'enqueue'
      open.set(thread, { f, value, done: false })
      events.push({ process: process[thread]!, type: 'invoke', f, value })
      continue
    }
    if (!pending.done && randomBelow(3) < 2) {
      pending.done = true
      if (pending.value === null) pending.value = items.shift() ?? null
      else items.push(pending.value)
    } else if (pending.done) {
      open.delete(thread)
      const type = randomBelow(100) < unknown ? 'info' : 'ok'
      events.push({ process: process[thread]!, type, f: pending.f, value: pending.value })
      if (type === 'info') process[thread]! += threads
    }
  }
  const answers = events.flatMap(({ type, f, value }, at) =>
    type === 'ok' && f === 'dequeue' && value !== null ? [at] : [],
  )
  const at = answers[randomBelow(Math.max(1, answers.length))]
  if (wrong === true && at !== undefined)
    events[at] = { ...events[at]!, value: 1 + ((events[at]!.value as number) % 3) }
  return History.from(events)
}

/** Limits that suffice only for a search that rarely backtracks. */
const tightLimits = (): Limits => {
  let polls = 0
  return { exceeded: () => (++polls > 200 ? 'too long' : undefined) }
}

describe('a queue history with a few repeated elements', () => {
  const seeds = Array.from({ length: 10 }, (_, seed) => seed)
  for (const operations of [60, 1000])
    test(`is accepted with ${operations} operations`, () => {
      for (const seed of seeds) {
        const history = simulateQueue(seed, { operations, threads: 8, removals: 40 })
        expect(linearizable(queue)(history, tightLimits())).toMatchObject({ valid: true })
      }
    })
  test('is always decided, and usually rejected, when one dequeue returns the wrong element', () => {
    const refused = seeds.filter((seed) => {
      const history = simulateQueue(seed, {
        operations: 200,
        threads: 8,
        removals: 40,
        wrong: true,
      })
      const { valid } = linearizable(queue)(history, tightLimits())
      expect(valid).not.toBe('unknown')
      return valid === false
    })
    expect(refused.length).toBeGreaterThan(5)
  })
  test('gets the same verdict from the checker, the witness search and brute force', async () => {
    const seen = { true: 0, false: 0 }
    const shape = fc.record({
      operations: fc.integer({ min: 4, max: 8 }),
      threads: fc.integer({ min: 3, max: 4 }),
      removals: fc.constantFrom(30, 40, 60),
      unknown: fc.constantFrom(0, 0, 15),
      wrong: fc.boolean(),
    })
    await assertWithCoverage(
      fc.property(fc.nat(100_000), shape, (seed, chosenShape) => {
        const history = simulateQueue(seed, chosenShape)
        const linear = bruteForceLinearizable(history, queue)
        seen[`${linear}`]++
        expect(linearizable(queue)(history, tightLimits()).valid).toBe(linear)
        expect(findWitness(history, queue, tightLimits()).valid).toBe(linear)
      }),
      { numRuns: propertyRuns(400) },
      () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(20),
    )
  })
})
