import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Anomaly, unlimited } from '../core/checker.ts'
import { History } from '../core/history/history.ts'
import casRegister from '../models/cas-register.ts'
import { bruteForceLinearizable, randomHistories, restrictToOperations } from '../testing/histories.ts'
import { type CheckerWithOracle, type LevelName, weakLevels } from '../testing/levels.ts'
import { assertWithCoverage, propertyRuns } from '../testing/runs.ts'
import { casRegisterDataType } from '../testing/subjects.ts'
import { weakHistories } from '../testing/weak-histories.ts'

const runs = propertyRuns(80)
const names = Object.keys(weakLevels) as LevelName[]

const shapes = {
  'determinate histories': { operations: 6, unique: true, indeterminate: 0 },
  'histories full of indeterminate operations': { operations: 6, unique: true, indeterminate: 8 },
} as const

describe('with unique values, each level matches its definition and gives minimal proofs', () => {
  for (const name of names)
    for (const [kind, shape] of Object.entries(shapes))
      test(`${name}, on ${kind}`, async () => {
        const { plugin, holds }: CheckerWithOracle = weakLevels[name]
        const seen = { true: 0, false: 0 }
        await assertWithCoverage(
          fc.property(weakHistories(shape), (history) => {
            const truth = holds(history)
            seen[`${truth}`]++
            const verdict = plugin.check(history, unlimited)
            expect(verdict.valid).toBe(truth)
            if (verdict.valid !== false) return
            for (const anomaly of verdict.anomalies) expectMinimalProof(history, anomaly, holds)
          }),
          { numRuns: runs },
          () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(runs / 30),
        )
      })
})

/**
 * Asserts that the proof violates the level by itself, and that dropping any operation removes the violation. A write
 * is exempt if another operation in the proof read it, since dropping it would create a thin-air read. A
 * compare-and-set counts as a plain write if the value that it read is not written in the proof.
 */
const expectMinimalProof = (
  history: History,
  { ops, type, summary }: Anomaly,
  holds: (history: History) => boolean,
): void => {
  expect(summary).not.toContain('undefined')
  const proof = restrictToOperations(history, ops)
  expect(holds(proof)).toBe(false)
  const judged = type === 'thin-air-read' ? proof : convertOrphanCasToWrites(proof)
  expect(holds(judged)).toBe(false)
  const values = listAccesses(judged)
  for (const { index, left } of values) {
    if (values.some(({ index: other, seen }) => other !== index && left !== undefined && seen === left)) continue
    const rest = ops.filter((other) => other !== index)
    expect(holds(restrictToOperations(judged, rest))).toBe(true)
  }
}

/** The key and value that each operation read and wrote. */
const listAccesses = (history: History) =>
  [...history.operations()].map(({ invoke: { f, key, value, index }, completion }) => {
    const [from, to] = f === 'cas' ? (value as number[]) : []
    const saw = (completion?.value as number[] | undefined)?.[2]
    if (f === 'write') return { index, seen: undefined, left: `${key} ${value}` }
    if (f === 'read') return { index, seen: `${key} ${completion?.value}`, left: undefined }
    return completion?.type === 'fail'
      ? { index, seen: `${key} ${saw}`, left: undefined }
      : { index, seen: `${key} ${from}`, left: `${key} ${to}` }
  })

const convertOrphanCasToWrites = (history: History): History => {
  const values = listAccesses(history)
  const orphans = new Set(
    values
      .filter(({ seen, left }) => seen !== undefined && left !== undefined && !seen.endsWith('null'))
      .filter(({ seen, index }) => !values.some((other) => other.index !== index && other.left === seen))
      .map(({ index }) => index),
  )
  return History.from(
    [...history].map((event, position) => {
      const partner = history.columns.partner[position]!
      const begin = event.type === 'invoke' ? event.index : history.columns.index[partner]!
      return orphans.has(begin) ? { ...event, f: 'write', value: (event.value as number[])[1] } : event
    }),
  )
}

describe('with repeated values, each level matches its definition or returns unknown', () => {
  for (const name of names)
    test(name, async () => {
      const { plugin, holds }: CheckerWithOracle = weakLevels[name]
      const seen = { true: 0, false: 0, unknown: 0 }
      await assertWithCoverage(
        fc.property(weakHistories({ operations: 6, unique: false, indeterminate: 3 }), (history) => {
          const verdict = plugin.check(history, unlimited)
          seen[`${verdict.valid}`]++
          if (verdict.valid !== 'unknown') expect(holds(history)).toBe(verdict.valid)
          else expect(verdict.reason).toMatch(/written more than once|initial value/)
        }),
        { numRuns: runs },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(runs / 100),
      )
    })
})

/** The levels that each level implies, as schism defines them. */
const implied: Partial<Record<LevelName, readonly LevelName[]>> = {
  'causal-memory': ['causal', 'pram', 'writes-follow-reads'],
  'causal-convergence': ['causal', 'read-your-writes', 'monotonic-writes', 'writes-follow-reads'],
  pram: ['read-your-writes', 'monotonic-reads', 'monotonic-writes'],
  'consistent-prefix': ['monotonic-writes'],
  'monotonic-writes': ['monotonic-reads'],
  'writes-follow-reads': ['monotonic-reads'],
}

describe('implications between levels', () => {
  const judge = (name: LevelName, history: History) => weakLevels[name].plugin.check(history, unlimited).valid

  for (const [name, weaker] of Object.entries(implied))
    test(`${name} implies ${weaker.join(', ')}`, async () => {
      await fc.assert(
        fc.property(weakHistories({ operations: 12, unique: true, indeterminate: 1 }), (history) => {
          // Skip histories with a compare-and-set. Consistent prefix treats it as a write only, while monotonic
          // writes also treats it as a read.
          const changes = [...history].some(({ f, type }) => f === 'cas' && type !== 'fail')
          if (name === 'consistent-prefix' && changes) return
          if (judge(name as LevelName, history) !== true) return
          for (const one of weaker) expect(judge(one, history)).toBe(true)
        }),
        { numRuns: runs },
      )
    })

  test('a linearizable history violates no level', async () => {
    let linearizable = 0
    await assertWithCoverage(
      fc.property(randomHistories(casRegisterDataType, 6), (history) => {
        if (!bruteForceLinearizable(history, casRegister)) return
        linearizable++
        for (const name of names) expect(judge(name, history)).not.toBe(false)
      }),
      { numRuns: runs },
      () => expect(linearizable).toBeGreaterThan(runs / 4),
    )
  })
})
