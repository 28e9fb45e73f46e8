import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import { splitIntoParts } from '../../shared/part.ts'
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
import { createProblem, createSearch } from './problem.ts'
import { allPruningRules, type PruningRules } from './search.ts'
import { findOrderError } from './verify-order.ts'

const numRuns = propertyRuns(300)

const allRulesFromStart: PruningRules = { ...allPruningRules, valuesAfter: 0 }
const noRules: PruningRules = {
  pureFirst: false,
  twins: false,
  needed: false,
  lookAhead: false,
  valuesAfter: Number.POSITIVE_INFINITY,
}

/** Returns a linearization of each key, or undefined if a key has none. */
const search = <S, O>(history: History, model: Model<S, O>, rules: PruningRules) => {
  const orders = []
  for (const part of splitIntoParts(history, model)) {
    const one = createSearch(createProblem(part, model), rules)
    if (one.run(1e6) !== 'linearizable') return undefined
    const ops = one.order().map((number) => history.columns.index[part.start[number]!]!)
    orders.push({ key: part.key, ops })
  }
  return orders
}

describe('the search, with all pruning rules on from the start or all off,', () => {
  const histories: Record<string, fc.Arbitrary<History>> = {
    registers: randomHistories(registerDataType as TestedDataType<unknown>, 7),
    'compare-and-set registers': randomHistories(casRegisterDataType as TestedDataType<unknown>, 7),
    'registers with unique values': uniqueWriteHistories(7, {
      unknown: 20,
      wrong: 8,
      reportsFoundValue: false,
    }),
    'key-value stores': randomHistories(kvDataType as TestedDataType<unknown>, 6),
  }
  for (const [name, arbitrary] of Object.entries(histories))
    test(`agrees with brute force on ${name}, and finds valid linearizations`, async () => {
      const model: Model = name.startsWith('key') ? kvDataType.model : (casRegister as Model)
      const seen = { true: 0, false: 0 }
      await assertWithCoverage(
        fc.property(arbitrary, fc.boolean(), (history, all) => {
          const linear = bruteForceLinearizable(history, model)
          seen[`${linear}`]++
          const orders = search(history, model, all ? allRulesFromStart : noRules)
          expect(orders !== undefined).toBe(linear)
          if (orders !== undefined) expect(findOrderError(history, model, orders)).toBeUndefined()
        }),
        { numRuns },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 30),
      )
    })
})

describe('pruning unobserved writes (rule R7) still finds a linearization', () => {
  const right: Record<string, readonly string[]> = {
    'when a running read observes the write': [
      '0 invoke write 0',
      '1 invoke write 1',
      '2 invoke read',
      '2 ok read 0',
      '0 ok write 0',
      '1 ok write 1',
      '2 invoke read',
      '2 ok read 1',
    ],
    'when an indeterminate compare-and-set may expect the written value': [
      '0 invoke write 0',
      '1 invoke write 1',
      '2 invoke cas [0,2]',
      '3 invoke read',
      '3 ok read 1',
      '3 invoke read',
      '3 ok read 2',
      '0 ok write 0',
      '1 ok write 1',
    ],
    'when a failed compare-and-set needs the write to have replaced its expected value': [
      '0 invoke write 0',
      '1 invoke write 5',
      '3 invoke read',
      '3 ok read 5',
      '2 invoke cas [5,6]',
      '2 fail cas [5,6]',
      '0 ok write 0',
      '1 ok write 5',
    ],
  }
  for (const [claim, text] of Object.entries(right))
    test(claim, () => expect(search(parseHistoryLines(...text), casRegister, allRulesFromStart)).toBeDefined())
})

test('unobserved blind writes do not blow up the search: 100,000 configurations suffice for a long history', () => {
  const history = generateLinearizableHistory(3, 3000, 40)
  const [part] = splitIntoParts(history, casRegister)
  const one = createSearch(createProblem(part!, casRegister))
  expect(one.run(100_000)).toBe('linearizable')
})
