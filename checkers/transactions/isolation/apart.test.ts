/** Tests that a violation among a few transactions is still found when they are part of a long history. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { transactionalHistories } from '../../testing/isolation-histories.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { createHistoryBuilders } from '../../testing/transactions.ts'
import { summarizeVerdict } from '../../testing/verdicts.ts'
import { createListAppendChecker } from '../list-append.ts'
import { createRwRegisterChecker } from '../rw-register.ts'
import type { DataType } from './initial.ts'

const numRuns = propertyRuns(2)

const checkers: Readonly<Record<DataType, (level: string) => Checker>> = {
  'list-append': createListAppendChecker,
  'rw-register': createRwRegisterChecker,
}

/** Appends 1,100 transactions on another key to the history. The first of them also writes `keys`. */
const withManyTransactions = (history: History, type: DataType, keys: readonly string[] = []) => {
  const f = type === 'list-append' ? 'append' : 'w'
  const others = Array.from({ length: 1100 }, (_, at): EventInput[] => {
    const shared = at === 0 ? keys.map((key) => [f, key, 999]) : []
    const call = { process: 99, f: 'txn', value: [[f, 'other', at], ...shared] }
    return [
      { ...call, type: 'invoke' },
      { ...call, type: 'ok' },
    ]
  })
  const original = [...history].map(
    ({ process, type: kind, f: name, value }): EventInput => ({
      process,
      type: kind,
      f: name,
      value,
    }),
  )
  return History.from([...original, ...others.flat()])
}

const kinds: readonly (readonly [string, readonly string[]])[] = [
  ['that use other keys', []],
  ['when one of them writes the same keys', ['x', 'y', 'z']],
]

describe.each(Object.keys(checkers) as DataType[])('%s', (type) => {
  const weakestViolatedLevels = (history: History, level: string): string =>
    String(checkers[type](level)(history, unlimited).stats?.not)

  test('a history violates the same levels after 1,100 transactions on other keys  are appended', async () => {
    // Keep only histories that violate a strong level. Violations of weaker levels are found at any history length.
    const subtle = transactionalHistories(type, 5).filter((history) =>
      /^(consistent-view|repeatable-read|prefix|snapshot|serializable)/.test(
        weakestViolatedLevels(history, 'serializable'),
      ),
    )
    await fc.assert(
      fc.property(subtle, fc.constantFrom('serializable', 'causal'), (history, level) => {
        expect(weakestViolatedLevels(withManyTransactions(history, type), level)).toBe(
          weakestViolatedLevels(history, level),
        )
      }),
      { numRuns },
    )
  })
})

test.each(kinds)('a G-single is found among many other transactions %s', (_, keys) => {
  const history = createHistoryBuilders('rw-register').oneByOne('wx1wy1', 'rywy2', 'rx1ry2')
  for (const level of ['serializable', 'snapshot-isolation'])
    expect(
      summarizeVerdict(createRwRegisterChecker(level)(withManyTransactions(history, 'rw-register', keys), unlimited)),
    ).toMatchObject({ types: ['G-single-item'], not: 'consistent-view, repeatable-read' })
})
