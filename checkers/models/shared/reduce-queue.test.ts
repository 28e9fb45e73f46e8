import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Limits } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { linearizable } from '../../strong-consistency/linearizable/index.ts'
import { findWitness } from '../../strong-consistency/linearizable/witness.ts'
import { bruteForce } from '../../testing/histories.ts'
import { propertyRuns } from '../../testing/runs.ts'
import queue from '../queue.ts'

interface Shape {
  readonly operations: number
  readonly threads: number
  /** Percentage of operations that are dequeues. `unknown` is the percentage that have an unknown outcome. */
  readonly removals: number
  readonly unknown?: number
  /** Whether one dequeue returns the wrong element. */
  readonly wrong?: boolean
}

/** Simulates concurrent threads on a correct queue, using only the elements 1, 2 and 3. */
const played = (seed: number, { operations, threads, removals, unknown = 0, wrong }: Shape) => {
  let random = seed * 7919 + 13
  const below = (most: number): number => {
    random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((random / 2 ** 32) * most)
  }
  const events: EventInput[] = []
  const items: number[] = []
  const open = new Map<number, { f: string; value: number | null; done: boolean }>()
  const process = Array.from({ length: threads }, (_, thread) => thread)
  for (let invoked = 0; invoked < operations || open.size > 0; ) {
    const thread = below(threads)
    const own = open.get(thread)
    if (own === undefined) {
      if (invoked++ >= operations) continue
      const value = below(100) < removals ? null : 1 + below(3)
      const f = value === null ? 'dequeue' : 'enqueue'
      open.set(thread, { f, value, done: false })
      events.push({ process: process[thread]!, type: 'invoke', f, value })
      continue
    }
    if (!own.done && below(3) < 2) {
      own.done = true
      if (own.value === null) own.value = items.shift() ?? null
      else items.push(own.value)
    } else if (own.done) {
      open.delete(thread)
      const type = below(100) < unknown ? 'info' : 'ok'
      events.push({ process: process[thread]!, type, f: own.f, value: own.value })
      if (type === 'info') process[thread]! += threads
    }
  }
  const answers = events.flatMap(({ type, f, value }, at) =>
    type === 'ok' && f === 'dequeue' && value !== null ? [at] : [],
  )
  const at = answers[below(Math.max(1, answers.length))]
  if (wrong === true && at !== undefined)
    events[at] = { ...events[at]!, value: 1 + ((events[at]!.value as number) % 3) }
  return History.from(events)
}

/** Limits that suffice only for a search that rarely backtracks. */
const few = (): Limits => {
  let polls = 0
  return { exceeded: () => (++polls > 200 ? 'too long' : undefined) }
}

describe('a queue history with a few repeated elements', () => {
  const seeds = Array.from({ length: 10 }, (_, seed) => seed)
  for (const operations of [60, 1000])
    test(`is accepted with ${operations} operations`, () => {
      for (const seed of seeds) {
        const history = played(seed, { operations, threads: 8, removals: 40 })
        expect(linearizable(queue)(history, few())).toMatchObject({ valid: true })
      }
    })
  test('is always decided, and usually rejected, when one dequeue returns the wrong element', () => {
    const refused = seeds.filter((seed) => {
      const history = played(seed, { operations: 200, threads: 8, removals: 40, wrong: true })
      const { valid } = linearizable(queue)(history, few())
      expect(valid).not.toBe('unknown')
      return valid === false
    })
    expect(refused.length).toBeGreaterThan(5)
  })
  test('gets the same verdict from the checker, the witness search and brute force', () => {
    const seen = { true: 0, false: 0 }
    const shape = fc.record({
      operations: fc.integer({ min: 4, max: 8 }),
      threads: fc.integer({ min: 3, max: 4 }),
      removals: fc.constantFrom(30, 40, 60),
      unknown: fc.constantFrom(0, 0, 15),
      wrong: fc.boolean(),
    })
    fc.assert(
      fc.property(fc.nat(100_000), shape, (seed, drawn) => {
        const history = played(seed, drawn)
        const linear = bruteForce(history, queue)
        seen[`${linear}`]++
        expect(linearizable(queue)(history, few()).valid).toBe(linear)
        expect(findWitness(history, queue, few()).valid).toBe(linear)
      }),
      { seed: 20261121, numRuns: propertyRuns(2000) },
    )
    expect(Math.min(seen.true, seen.false)).toBeGreaterThan(20)
  })
})
