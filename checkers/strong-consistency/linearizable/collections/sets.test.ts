/** Tests that the fast algorithms for sets, and the split into independent objects, agree with brute force. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import { type EventInput, History } from '../../../core/history/history.ts'
import type { Model } from '../../../core/model.ts'
import multiRegister from '../../../models/multi-register.ts'
import set from '../../../models/set.ts'
import { splitIntoParts } from '../../../shared/part.ts'
import {
  bruteForceLinearizable,
  randomHistories,
  restrictToOperations,
  type TestedDataType,
} from '../../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../../testing/runs.ts'
import { collectionDataTypes } from '../../../testing/subjects-collections.ts'
import { createProblem, createSearch } from '../problem.ts'
import { decidePart } from './decide-part.ts'

const numRuns = propertyRuns(300)

/** Runs `decidePart` and searches the parts that it leaves undecided. `left` counts those parts. */
const decideAndSearch = (history: History, model: Model): { valid: boolean; left: number; ops: number[] } => {
  let left = 0
  let valid = true
  const ops: number[] = []
  for (const part of splitIntoParts(history, model)) {
    const result = decidePart(history, part, model, unlimited)
    if ('prove' in result) {
      valid = false
      ops.push(...result.prove().ops)
      continue
    }
    left += result.left.length
    for (const one of result.left) if (createSearch(createProblem(one, model)).run(1e9) === 'violation') valid = false
  }
  return { valid, left, ops }
}

/** A set workload that rarely adds an element twice, so that most elements are decided without a search. */
const elementwise: TestedDataType<readonly number[]> = {
  ...(collectionDataTypes.find(({ model }) => model.name === 'set') as TestedDataType<readonly number[]>),
  call: fc.record({
    f: fc.constantFrom('add', 'remove', 'contains', 'contains', 'contains'),
    value: fc.nat(4),
  }),
  wrong: (_call, pick) => pick % 2 === 0,
}

const growing: TestedDataType<readonly number[]> = {
  ...elementwise,
  call: fc.oneof(
    fc.record({ f: fc.constant('add'), value: fc.nat(30) }),
    fc.record({ f: fc.constant('read'), value: fc.constant(null) }),
  ),
  perform: (items, { f, value }) =>
    f === 'read'
      ? { state: items, type: 'ok', value: items }
      : { state: [...items, value as number], type: 'ok', value },
  wrong: ({ f, value }, pick) => (f === 'read' ? [[], [pick % 31]][pick % 2] : value),
}

/** Leaves out an element of some reads, so that they disagree about which element came first. */
const omitFromReads = (history: History, picks: readonly number[]): History =>
  History.from(
    [...history].map((event, at): EventInput => {
      const pick = picks[at % picks.length]!
      if (event.type !== 'ok' || event.f !== 'read' || pick > 3) return event
      return { ...event, value: (event.value as unknown[]).filter((_, i) => i !== pick) }
    }),
  )

const cases: Record<string, { histories: fc.Arbitrary<History>; maxUndecided: number }> = {
  'sets with add, remove and contains': {
    histories: randomHistories(elementwise, 8),
    maxUndecided: 0.9,
  },
  'grow-only sets with reads of the whole set': {
    histories: fc
      .tuple(randomHistories(growing, 8), fc.array(fc.nat(9), { minLength: 7, maxLength: 7 }))
      .map(([history, picks]) => omitFromReads(history, picks)),
    maxUndecided: 0.4,
  },
  'sets with both contains and reads of the whole set': {
    histories: randomHistories(collectionDataTypes.find(({ model }) => model.name === 'set')!, 7),
    maxUndecided: 1.5,
  },
}

describe('decidePart agrees with brute force on', () => {
  for (const [name, { histories, maxUndecided }] of Object.entries(cases))
    test(name, async () => {
      const seen = { true: 0, false: 0, left: 0, atOnce: 0 }
      await assertWithCoverage(
        fc.property(histories, (history) => {
          const linear = bruteForceLinearizable(history, set)
          const { valid, left, ops } = decideAndSearch(history, set)
          seen[`${linear}`]++
          seen.left += left
          expect(valid).toBe(linear)
          if (ops.length === 0) return
          seen.atOnce++
          expect(bruteForceLinearizable(restrictToOperations(history, ops), set)).toBe(false)
        }),
        { numRuns },
        () => {
          expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 20)
          expect(seen.left / numRuns).toBeLessThan(maxUndecided)
        },
      )
    })

  test('multi-register histories, which it splits into independent registers', async () => {
    const subject = collectionDataTypes.find(({ model }) => model.name === 'multi-register')!
    let splitCount = 0
    await assertWithCoverage(
      fc.property(randomHistories(subject, 6), (history) => {
        const { valid, left } = decideAndSearch(history, multiRegister)
        if (left > splitIntoParts(history, multiRegister).length) splitCount++
        expect(valid).toBe(bruteForceLinearizable(history, multiRegister))
      }),
      { numRuns },
      () => expect(splitCount).toBeGreaterThan(numRuns / 20),
    )
  })
})
