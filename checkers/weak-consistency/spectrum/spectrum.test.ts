import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import queue from '../../models/queue.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { propertyRuns, readTestSeed } from '../../testing/runs.ts'
import { generateStoreHistory, type StoreKind } from '../../testing/stores.ts'
import { uniqueWriteHistories } from '../../testing/unique.ts'
import { weakHistories } from '../../testing/weak-histories.ts'
import spectrum from './index.ts'
import { type ConsistencyLevel, levels, listWeakerLevels } from './levels.ts'

const runs = { numRuns: propertyRuns(140) }
const histories = fc.oneof(
  uniqueWriteHistories(9, { unknown: 15, wrong: 25, reportsFoundValue: true }),
  weakHistories({ operations: 9, unique: true, indeterminate: 2 }),
)

const valid = ({ plugin }: ConsistencyLevel, history: History) => plugin.check(history, unlimited).valid
const names = (of: readonly ConsistencyLevel[]) => of.map(({ name }) => name)

describe('the spectrum', () => {
  test('is consistent: if a level holds on a random history, no weaker level is violated', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const broken = levels.filter((level) => valid(level, history) === false)
        for (const level of levels.filter((one) => valid(one, history) === true))
          for (const weaker of listWeakerLevels(level))
            expect([level.name, names(broken)]).not.toEqual([level.name, expect.arrayContaining([weaker.name])])
      }),
      runs,
    )
  })

  test('agrees with checking each level separately', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const kept = levels.filter((level) => valid(level, history) === true)
        const broken = levels.filter((level) => valid(level, history) === false)
        const strongest = kept.filter((level) => !kept.some((other) => listWeakerLevels(other).includes(level)))
        const weakest = broken.filter((level) => !listWeakerLevels(level).some((other) => broken.includes(other)))
        fc.pre(kept.length + broken.length === levels.length)
        const verdict = spectrum.check(history, unlimited)
        expect(verdict.stats).toEqual({
          strongest: names(strongest).join(', ') || 'none',
          weakestBroken: names(weakest).join(', ') || 'none',
        })
        expect(verdict.valid).toBe(broken.length === 0)
      }),
      runs,
    )
  })

  test('shows a proof for each of the weakest violated levels', () => {
    const verdict = spectrum.check(
      parseHistoryLines(
        '0 invoke write@x 1',
        '0 ok write@x 1',
        '0 invoke read@x',
        '0 ok read@x null',
        '1 invoke read@x',
        '1 ok read@x 1',
        '1 invoke read@x',
        '1 ok read@x null',
      ),
      unlimited,
    )
    expect(verdict.stats).toEqual({
      strongest: 'none',
      weakestBroken: 'consistent-prefix, monotonic-reads, read-your-writes',
    })
    const summaries = verdict.valid === false ? verdict.anomalies.map(({ summary }) => summary) : []
    expect(summaries.map((summary) => summary.split(':')[0])).toEqual([
      'not read-your-writes',
      'not consistent-prefix',
      'not monotonic-reads',
    ])
  })

  test('does not infer monotonic reads from causal consistency', () => {
    const verdict = spectrum.check(
      parseHistoryLines(
        '0 invoke write@x 1',
        '0 ok write@x 1',
        '1 invoke write@x 2',
        '1 ok write@x 2',
        '2 invoke read@x',
        '2 ok read@x 1',
        '2 invoke read@x',
        '2 ok read@x 2',
        '2 invoke read@x',
        '2 ok read@x 1',
      ),
      unlimited,
    )
    expect(verdict.stats).toEqual({
      strongest: 'causal',
      weakestBroken: 'consistent-prefix, monotonic-reads',
    })
  })

  test('rejects a model that is not a register', () => {
    const verdict = spectrum.against(queue)
    expect(verdict).toBe('only histories of registers can be placed, and the model queue is none')
  })
})

describe('a simulated store of kind', () => {
  const promises: Readonly<Record<StoreKind, readonly string[]>> = {
    atomic: ['linearizable'],
    sequential: ['sequential'],
    prefix: ['consistent-prefix'],
    'causal-memory': ['causal-memory'],
    'causal-convergence': ['causal-convergence'],
    pram: ['pram'],
  }
  const sizes = [
    { operations: 60, processes: 3, keys: 2 },
    { operations: 400, processes: 6, keys: 5 },
  ]
  test.each(Object.entries(promises))('%s always satisfies %s and every weaker level', (kind, promised) => {
    for (const size of sizes)
      for (let seed = readTestSeed(); seed < readTestSeed() + (runs.numRuns >> 5); seed++) {
        const history = generateStoreHistory(kind as StoreKind, seed, size)
        for (const level of levels.filter(({ name }) => promised.includes(name)))
          for (const kept of [level, ...listWeakerLevels(level)])
            expect([seed, kept.name, valid(kept, history)]).toEqual([seed, kept.name, true])
      }
  })

  test.each([
    ['sequential', 'linearizable'],
    ['prefix', 'read-your-writes'],
    ['causal-memory', 'sequential'],
    ['causal-memory', 'causal-convergence'],
    ['causal-convergence', 'causal-memory'],
    ['pram', 'causal'],
  ] as const)('%s sometimes violates %s', (kind, name) => {
    const [level] = levels.filter((one) => one.name === name)
    const verdicts = Array.from({ length: 40 }, (_, seed) => valid(level!, generateStoreHistory(kind, seed, sizes[1]!)))
    expect(verdicts).toContain(false)
  })
})
