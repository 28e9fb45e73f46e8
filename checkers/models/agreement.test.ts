/** For each model: the checker agrees with brute force, and `explains` and `group` satisfy their contracts. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { getObjectModel, type Model } from '../core/model.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import {
  bruteForceLinearizable,
  randomHistories,
  restrictToOperations,
  type TestedDataType,
  toModelOperation,
  withInitialStates,
} from '../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../testing/runs.ts'
import { collectionDataTypes } from '../testing/subjects-collections.ts'

const numRuns = propertyRuns(400)

/** Generates random histories, each paired with the model that it was generated for. */
const histories = <S>(subject: TestedDataType<S>, maxOperations: number) =>
  withInitialStates(subject).chain((initialized) =>
    randomHistories(initialized, maxOperations).map((history) => ({
      history,
      model: initialized.model,
    })),
  )

describe('the checker agrees with brute force on random histories of a', () => {
  for (const subject of collectionDataTypes)
    test(subject.model.name, async () => {
      const seen = { true: 0, false: 0 }
      await assertWithCoverage(
        fc.property(histories(subject, 6), ({ history, model }) => {
          const linear = bruteForceLinearizable(history, model)
          seen[`${linear}`]++
          const verdict = linearizable(model)(history, unlimited)
          assert.equal(verdict.valid, linear)
          if (verdict.valid !== false) return
          const { ops } = verdict.anomalies[0]
          assert(!bruteForceLinearizable(restrictToOperations(history, ops), model))
        }),
        { numRuns },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 20),
      )
    })
})

/** Parses each operation with the model. `op` is undefined for operations that the model ignores. */
const parseOperations = (history: History, model: Model) =>
  [...history.operations()].map(({ invoke, completion, outcome }) => ({
    index: invoke.index,
    key: invoke.key,
    end: outcome === 'info' ? Number.POSITIVE_INFINITY : completion!.index,
    op: toModelOperation(model, { invoke, completion, outcome }),
  }))

type ParsedOperation = ReturnType<typeof parseOperations>[number]

const mayExplain = (model: Model, cause: ParsedOperation, effect: ParsedOperation): boolean =>
  cause.op !== undefined &&
  effect.op !== undefined &&
  cause.key === effect.key &&
  effect.end > cause.index &&
  !model.pure(cause.op) &&
  model.explains!(cause.op, effect.op)

describe('a linearizable history stays linearizable when operations are dropped along with their dependents, for a', () => {
  for (const subject of collectionDataTypes)
    test(subject.model.name, async () => {
      let cut = 0
      await assertWithCoverage(
        fc.property(histories(subject, 6), fc.nat(63), ({ history, model }, pick) => {
          if (!bruteForceLinearizable(history, model)) return
          const all = parseOperations(history, model)
          const dropped = new Set(all.filter((_, i) => ((pick >>> i) & 1) === 1))
          for (const cause of dropped)
            for (const effect of all) if (mayExplain(model, cause, effect)) dropped.add(effect)
          const rest = all.filter((one) => !dropped.has(one)).map(({ index }) => index)
          if (dropped.size > 0 && rest.length > 0) cut++
          assert(bruteForceLinearizable(restrictToOperations(history, rest), model))
        }),
        { numRuns },
        () => expect(cut).toBeGreaterThan(numRuns / 20),
      )
    })
})

describe('a proof becomes linearizable without any independent operation or group of dependent operations, for the model', () => {
  for (const subject of collectionDataTypes)
    test(subject.model.name, async () => {
      let proofs = 0
      await assertWithCoverage(
        fc.property(histories(subject, 7), ({ history, model }) => {
          const verdict = linearizable(model)(history, unlimited)
          if (verdict.valid !== false) return
          proofs++
          const { ops } = verdict.anomalies[0]
          const kept = parseOperations(restrictToOperations(history, ops), model)
          for (const cause of kept) {
            const idle = kept.every((one) => one === cause || !mayExplain(model, cause, one))
            const rest = ops.filter((op) => op !== cause.index)
            if (idle) assert(bruteForceLinearizable(restrictToOperations(history, rest), model))
          }
          const groups = kept.map(({ op, key }) => getObjectModel(model, key).group?.(op))
          for (const group of groups) {
            const rest = ops.filter((_, at) => group === undefined || groups[at] !== group)
            if (rest.length < ops.length) assert(bruteForceLinearizable(restrictToOperations(history, rest), model))
          }
        }),
        { numRuns },
        () => expect(proofs).toBeGreaterThan(numRuns / 20),
      )
    })
})

describe('a linearizable history stays linearizable when entire groups (Model.group) are dropped, for a', () => {
  for (const subject of collectionDataTypes.filter(({ model }) => model.group))
    test(subject.model.name, async () => {
      await fc.assert(
        fc.property(histories(subject, 6), fc.nat(7), ({ history, model }, pick) => {
          if (!bruteForceLinearizable(history, model)) return
          const rest = parseOperations(history, model).filter(({ op, key }) => {
            const group = op === undefined ? undefined : getObjectModel(model, key).group!(op)
            return group === undefined || ((pick >>> Number(group)) & 1) === 0
          })
          const indexes = rest.map(({ index }) => index)
          assert(bruteForceLinearizable(restrictToOperations(history, indexes), model))
        }),
        { numRuns },
      )
    })
})

describe('the model accepts every sequential run of a correct', () => {
  for (const { model, ...subject } of collectionDataTypes)
    test(model.name, async () => {
      await fc.assert(
        fc.property(fc.array(subject.call, { maxLength: 60 }), (calls) => {
          let right = subject.initial
          let state: unknown = model.init
          for (const { f, value } of calls) {
            const answer = subject.perform(right, { f, value: value === 5 ? 4 : value })
            right = answer.state
            const given = { process: 0, f, value, outcome: answer.type, result: answer.value }
            const op = model.operation({ ...given, error: false })
            if (op === undefined) continue
            state = model.step(state, op)
            expect(state).toBeDefined()
          }
        }),
        { numRuns: numRuns / 10 },
      )
    })
})
