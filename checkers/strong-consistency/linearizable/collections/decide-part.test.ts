/** Tests that the fast algorithms agree with the general search and leave few histories undecided. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import type { History } from '../../../core/history/history.ts'
import type { Model } from '../../../core/model.ts'
import { splitIntoParts } from '../../../shared/part.ts'
import { bruteForceLinearizable, restrictToOperations } from '../../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../../testing/runs.ts'
import { collectionKinds } from '../../../testing/subjects-collections.ts'
import { uniqueElementHistories } from '../../../testing/unique-collections.ts'
import { createProblem, createSearch } from '../problem.ts'
import { decidePart } from './decide-part.ts'

const numRuns = propertyRuns(240)

const isLinearizableBySearch = (history: History, model: Model): boolean =>
  splitIntoParts(history, model).every((part) => createSearch(createProblem(part, model)).run(1e9) === 'linearizable')

const loads = {
  'with few faults': { wrong: 8, unknown: 4 },
  'with wrong answers': { wrong: 30, unknown: 0 },
  'with unknown outcomes': { wrong: 20, unknown: 30 },
}

for (const kind of collectionKinds)
  for (const [name, faults] of Object.entries(loads))
    describe(`a ${kind.model.name} ${name}`, () => {
      const { model } = kind

      test('gets the same verdict as from the general search', async () => {
        const seen = { right: 0, wrong: 0, undecided: 0 }
        await assertWithCoverage(
          fc.property(uniqueElementHistories(kind, 12, faults), (history) => {
            const expected = isLinearizableBySearch(history, model)
            for (const part of splitIntoParts(history, model)) {
              const decision = decidePart(history, part, model, unlimited)
              if ('prove' in decision) {
                seen.wrong++
                expect(expected).toBe(false)
                expect(isLinearizableBySearch(restrictToOperations(history, decision.prove().ops), model)).toBe(false)
              } else if (decision.left.length === 0) {
                seen.right++
                expect(expected).toBe(true)
              } else seen.undecided++
            }
          }),
          { numRuns },
          () => {
            expect(Math.min(seen.right, seen.wrong)).toBeGreaterThan(numRuns / 20)
            expect(seen.undecided).toBeLessThan(numRuns / 20)
            if (faults.unknown === 0) expect(seen.undecided).toBe(0)
          },
        )
      })

      test('gets proofs that violate the model and are minimal', async () => {
        let proofs = 0
        await assertWithCoverage(
          fc.property(uniqueElementHistories(kind, 8, faults), (history) => {
            const [part] = splitIntoParts(history, model)
            if (part === undefined) return
            const decision = decidePart(history, part, model, unlimited)
            if (!('prove' in decision)) return
            proofs++
            const { ops } = decision.prove()
            const [proof] = splitIntoParts(restrictToOperations(history, ops), model)
            expect(bruteForceLinearizable(restrictToOperations(history, ops), model)).toBe(false)
            for (const [dropped, op] of proof!.ops.entries()) {
              const explains = proof!.ops.some(
                (other, kept) =>
                  kept !== dropped &&
                  !model.pure(op) &&
                  proof!.end[kept]! > proof!.start[dropped]! &&
                  model.explains!(op, other),
              )
              if (explains) continue
              const rest = ops.filter((_, number) => number !== dropped)
              expect(bruteForceLinearizable(restrictToOperations(history, rest), model)).toBe(true)
            }
          }),
          { numRuns },
          () => expect(proofs).toBeGreaterThan(numRuns / 40),
        )
      })
    })
