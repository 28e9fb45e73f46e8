import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Limits, unlimited } from '../../../core/checker.ts'
import { type EventInput, History } from '../../../core/history/history.ts'
import { bruteForceLinearizable, restrictToOperations } from '../../../testing/histories.ts'
import { assertWithCoverage, FIXED_SEED, propertyRuns } from '../../../testing/runs.ts'
import { type CollectionKind, collectionKinds } from '../../../testing/subjects-collections.ts'
import { uniqueElementHistories } from '../../../testing/unique-collections.ts'
import { linearizable } from '../index.ts'

/**
 * Builds a history of four clients on a correct collection that grows to hundreds of elements. With `hasWrongPeek`, one
 * peek returns an element from the middle.
 */
const longHistory = async ({ insert, remove, next }: CollectionKind, hasWrongPeek: boolean): Promise<History> => {
  const events: EventInput[] = []
  const items: number[] = []
  const open = new Map<number, EventInput>()
  let wrong: number | undefined
  const randomNumbers = await fc.sample(fc.noBias(fc.nat(399)), { numRuns: 6000, seed: FIXED_SEED })
  randomNumbers.forEach((random, turn) => {
    const process = random % 4
    const completion = open.get(process)
    if (completion !== undefined) {
      events.push(completion)
      open.delete(process)
      return
    }
    const f = random < (turn < 3000 ? 220 : 100) ? insert : random < 320 ? remove : 'peek'
    const value = f === insert ? (turn * 7919) % 10007 : null
    let result = value ?? items[next(items)] ?? null
    if (f === insert) items.push(value!)
    if (f === remove) items.splice(next(items), 1)
    if (f === 'peek' && hasWrongPeek && turn > 3000 && wrong === undefined) {
      wrong = items.filter((item) => item !== result)[items.length >> 1]!
      result = wrong
    }
    events.push({ process, type: 'invoke', f, value })
    open.set(process, { process, type: 'ok', f, value: result })
  })
  return History.from([...events, ...open.values()])
}

/** A memory limit that stops the search if it grows exponentially. */
const limits: Limits = { exceeded: (bytes) => (bytes > 50e6 ? 'memory' : undefined) }

describe.each(collectionKinds)('a $model.name with peeks', (kind) => {
  const check = linearizable(kind.model)

  test('gets the same verdict as from brute force, and its proof violates the model on its own', async () => {
    const seen = { true: 0, false: 0 }
    const histories = uniqueElementHistories(kind, 8, { wrong: 25, unknown: 10, peeks: 60 })
    await assertWithCoverage(
      fc.property(histories, (history) => {
        const verdict = check(history, unlimited)
        const expected = bruteForceLinearizable(history, kind.model)
        seen[`${expected}`]++
        expect(verdict.valid).toBe(expected)
        if (verdict.valid === false)
          expect(bruteForceLinearizable(restrictToOperations(history, verdict.anomalies[0].ops), kind.model)).toBe(
            false,
          )
      }),
      { numRuns: propertyRuns(250) },
      () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(12),
    )
  })

  test('is decided when it holds hundreds of elements', async () => {
    expect(check(await longHistory(kind, false), limits).valid).toBe(true)
    const verdict = check(await longHistory(kind, true), limits)
    expect(verdict.valid === false && verdict.anomalies[0].ops.length).toBeLessThan(8)
    expect(verdict.valid).toBe(false)
  })
})
