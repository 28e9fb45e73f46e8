import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import kv from '../../models/kv.ts'
import { restrictHistory } from '../../shared/minimize.ts'
import { toRegisterColumns } from '../../shared/registers/registers.ts'
import { randomHistories, restrictToOperations } from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { randomImplications } from '../../testing/sequential-histories.ts'
import { bruteForceSequential } from '../../testing/sequential-oracle.ts'
import { casRegisterDataType, kvDataType } from '../../testing/subjects.ts'
import { weakHistories } from '../../testing/weak-histories.ts'
import { AlternatingSearch, decideByBlocks } from './decide-sequential.ts'
import { sequential } from './index.ts'
import { groupByProcess } from './program.ts'

const runs = propertyRuns(200)

describe('the verdict agrees with brute force or the general search', () => {
  const generators: Record<string, { histories: fc.Arbitrary<History>; model: Model }> = {
    'registers with unique values': {
      histories: weakHistories({ operations: 9, unique: true, indeterminate: 3, isTimeless: true }),
      model: casRegister,
    },
    'registers whose values repeat': {
      histories: weakHistories({
        operations: 8,
        unique: false,
        indeterminate: 3,
        isTimeless: true,
      }),
      model: casRegister,
    },
    'registers with overlapping operations': {
      histories: randomHistories(casRegisterDataType, 7),
      model: casRegister,
    },
    'a key-value store': { histories: randomHistories(kvDataType, 7), model: kv },
  }
  for (const [name, { histories, model }] of Object.entries(generators))
    test(`on ${name}, and each proof is minimal`, async () => {
      const check = sequential(model)
      const seen = { true: 0, false: 0 }
      await assertWithCoverage(
        fc.property(histories, (history) => {
          const consistent = bruteForceSequential(history, model)
          seen[`${consistent}`]++
          const verdict = check(history, unlimited)
          expect(verdict.valid).toBe(consistent)
          if (verdict.valid !== false) return
          for (const { ops } of verdict.anomalies) expectMinimalProof(history, model, ops)
        }),
        { numRuns: runs },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(runs / 20),
      )
    })

  /** Asserts that the proof is a violation, and that dropping any operation that no other depends on makes it valid. */
  const expectMinimalProof = (history: History, model: Model, ops: readonly number[]): void => {
    const proof = restrictToOperations(history, ops)
    expect(bruteForceSequential(proof, model)).toBe(false)
    const { ops: read, object: part, chain } = groupByProcess(proof, model)
    for (const [dropped, op] of read.entries()) {
      const explains = read.some(
        (other, kept) =>
          kept !== dropped &&
          part[kept] === part[dropped] &&
          !(chain[kept] === chain[dropped] && kept < dropped) &&
          !model.pure(op) &&
          (model.explains?.(op, other) ?? true),
      )
      if (explains) continue
      const rest = ops.filter((_, at) => at !== dropped)
      expect(bruteForceSequential(restrictToOperations(history, rest), model)).toBe(true)
    }
  }

  test('on writes whose order follows only from all reads together', async () => {
    const seen = { true: 0, false: 0 }
    let decided = 0
    await assertWithCoverage(
      fc.property(randomImplications(4, 12), (history) => {
        const blocks = decideByBlocks(toRegisterColumns(history, casRegister.registers!), unlimited)
        const search = new AlternatingSearch(groupByProcess(history, casRegister), unlimited, '').run()
        if (typeof blocks === 'string') throw new Error(blocks)
        expect(blocks.valid).toBe(search.valid)
        seen[`${search.valid}`]++
        if (Number(blocks.stats.decisions) > 0) decided++
        if (blocks.valid) return
        const [{ core }] = blocks.contradictions
        const again = restrictHistory(history, core).history
        expect(new AlternatingSearch(groupByProcess(again, casRegister), unlimited, '').run().valid).toBe(false)
      }),
      { numRuns: runs / 4 },
      () => expect(Math.min(seen.true, seen.false, decided)).toBeGreaterThan(runs / 200),
    )
  })
})
