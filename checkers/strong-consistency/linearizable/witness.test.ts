import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { History, type Key } from '../../core/history/history.ts'
import casRegister from '../../models/cas-register.ts'
import {
  bruteForceLinearizable,
  parseHistoryLines,
  randomHistories,
  type TestedDataType,
} from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { generateLinearizableHistory } from '../../testing/stores.ts'
import { casRegisterDataType, kvDataType, registerDataType } from '../../testing/subjects.ts'
import { uniqueWriteHistories } from '../../testing/unique.ts'
import { linearizable } from './index.ts'
import { findOrderError } from './verify-order.ts'
import { findWitness } from './witness.ts'

const numRuns = propertyRuns(240)
const unique = uniqueWriteHistories(8, { unknown: 15, wrong: 8, reportsFoundValue: true })
const subjects: Record<string, { model: TestedDataType<unknown>['model']; histories: fc.Arbitrary<History> }> = {
  'registers with unique values': { model: casRegister, histories: unique },
  registers: { model: registerDataType.model, histories: randomHistories(registerDataType, 6) },
  'compare-and-set registers': {
    model: casRegister,
    histories: randomHistories(casRegisterDataType, 6),
  },
  'key-value stores': { model: kvDataType.model, histories: randomHistories(kvDataType, 6) },
}

/**
 * Truncates a key's history at event `until`. Operations that complete later become pending, or are dropped if they
 * fail.
 */
const truncateAt = (history: History, key: Key | undefined, until: number): History => {
  const operations = [...history.operations()].filter(
    ({ invoke, completion, outcome }) =>
      invoke.key === key && invoke.index <= until && (outcome !== 'fail' || completion!.index <= until),
  )
  const events = operations.flatMap(({ invoke, completion }) =>
    completion === undefined || completion.index > until ? [invoke] : [invoke, completion],
  )
  return History.from(events.sort((a, b) => a.index - b.index))
}

describe('findWitness', () => {
  for (const [name, { model, histories }] of Object.entries(subjects))
    test(`agrees with the checker on histories of ${name}, and locates the first impossible completion`, async () => {
      const seen = { true: 0, false: 0 }
      await assertWithCoverage(
        fc.property(histories, (history) => {
          const found = findWitness(history, model, unlimited)
          expect(found.valid).toBe(linearizable(model)(history, unlimited).valid)
          seen[`${found.valid as boolean}`]++
          if (found.valid !== false) return
          const { ops, stuck, pending } = found.partial
          expect(pending).toContain(stuck)
          // The history is linearizable up to just before the stuck operation completes, but not including that
          // completion.
          const end = history.columns.partner[history.columns.index.indexOf(stuck)]!
          const before = truncateAt(history, found.partial.key, end - 1)
          const until = truncateAt(history, found.partial.key, end)
          expect(bruteForceLinearizable(until, model)).toBe(false)
          expect(findOrderError(before, model, [{ key: found.partial.key, ops }])).toBeUndefined()
        }),
        { numRuns },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 20),
      )
    })

  test('returns an order with every operation for a long history with unique values', () => {
    const history = generateLinearizableHistory(5, 20_000)
    const found = findWitness(history, casRegister, unlimited)
    if (found.valid !== true) throw new Error('not found')
    expect(found.orders[0]!.ops.length).toBe([...history.operations()].length)
  })
})

describe('findOrderError rejects', () => {
  const history = parseHistoryLines('0 invoke write 1', '0 ok write 1', '1 invoke read', '1 ok read 1')
  const wrong: Record<string, readonly [readonly number[], string]> = {
    'an order with a step that the model does not allow': [[2, 0], 'operation 2 is not possible where it stands'],
    'an order that contains an operation twice': [[0, 0, 2], 'operation 0 does not belong there, or not twice'],
    'an order that omits a completed operation': [[0], 'operation 2 is missing'],
  }
  for (const [what, [ops, message]] of Object.entries(wrong))
    test(what, () => expect(findOrderError(history, casRegister, [{ key: undefined, ops }])).toBe(message))

  test('an order that violates real time', () => {
    const twice = parseHistoryLines('0 invoke write 1', '0 ok write 1', '1 invoke write 2', '1 ok write 2')
    expect(findOrderError(twice, casRegister, [{ key: undefined, ops: [2, 0] }])).toBe(
      'operation 0 was over before one in front of it began',
    )
  })
})
