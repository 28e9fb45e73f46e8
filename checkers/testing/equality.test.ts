/**
 * All checkers must compare values in the same way. These tests replace each number with a map whose keys come in
 * varying order, and expect the same verdict. Other tests compare the verdicts on numbers with brute force.
 */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { primitive } from '../core/model.ts'
import { setChecker } from '../data-types/set/index.ts'
import { totalQueueChecker } from '../data-types/total-queue/index.ts'
import { uniqueIdsChecker } from '../data-types/unique-ids.ts'
import casRegister from '../models/cas-register.ts'
import queue from '../models/queue.ts'
import setModel from '../models/set.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { createListAppendChecker } from '../transactions/list-append.ts'
import { createRwRegisterChecker } from '../transactions/rw-register.ts'
import { transactionalHistories } from './isolation-histories.ts'
import { assertWithCoverage, propertyRuns } from './runs.ts'
import { uniqueWriteHistories } from './unique.ts'

const runs = { numRuns: propertyRuns(60) }

/** Replaces each number with a map that identifies it. `keyOrder` selects one of two key orders. */
const numbersToMaps = (value: unknown, keyOrder: number): unknown => {
  if (typeof value !== 'number')
    return Array.isArray(value) ? value.map((part) => numbersToMaps(part, keyOrder)) : value
  return keyOrder % 2 === 0 ? { id: value, of: [{ a: 1, b: null }] } : { of: [{ b: null, a: 1 }], id: value }
}

const inTransaction = (value: unknown, keyOrder: number): unknown =>
  (value as readonly (readonly unknown[])[]).map(([f, key, given]) => [f, key, numbersToMaps(given, keyOrder)])

/** Sequential histories with random results from a small range, so that some results are wrong. */
const sequentialHistories = (...fs: readonly string[]): fc.Arbitrary<History> =>
  fc
    .array(fc.record({ f: fc.constantFrom(...fs), one: fc.nat(3), all: fc.subarray([0, 1, 2, 3]) }), {
      minLength: 1,
      maxLength: 7,
    })
    .map((steps) => {
      const events = steps.flatMap(({ f, one, all }, at): EventInput[] => {
        const asks = f === 'read' || f === 'dequeue' || f === 'generate'
        const given = f === 'read' ? all : one
        return [
          { type: 'invoke', process: at, f, value: asks ? null : one },
          { type: 'ok', process: at, f, value: given },
        ]
      })
      return History.from(events)
    })

const subjects: readonly (readonly [string, Checker, fc.Arbitrary<History>, typeof numbersToMaps])[] = [
  [
    'cas-register',
    linearizable(casRegister),
    uniqueWriteHistories(6, { unknown: 20, wrong: 30, reportsFoundValue: true }),
    numbersToMaps,
  ],
  ['queue', linearizable(queue), sequentialHistories('enqueue', 'dequeue'), numbersToMaps],
  ['set, linearizable', linearizable(setModel), sequentialHistories('add', 'read'), numbersToMaps],
  ['set', setChecker, sequentialHistories('add', 'read'), numbersToMaps],
  ['total-queue', totalQueueChecker, sequentialHistories('enqueue', 'dequeue'), numbersToMaps],
  ['unique-ids', uniqueIdsChecker, sequentialHistories('generate'), numbersToMaps],
  [
    'list-append',
    createListAppendChecker('strict-serializable'),
    transactionalHistories('list-append', 5),
    inTransaction,
  ],
  [
    'rw-register',
    createRwRegisterChecker('strict-serializable'),
    transactionalHistories('rw-register', 5),
    inTransaction,
  ],
]

describe.each(subjects)('the %s checker', (_, check, histories, change) => {
  test('gives the same verdict when numbers are replaced with maps', async () => {
    let violations = 0
    await assertWithCoverage(
      fc.property(histories, fc.array(fc.nat(1), { minLength: 20, maxLength: 20 }), (plain, keyOrders) => {
        const events = [...plain].map((event, at) => ({
          ...event,
          value: change(event.value, keyOrders[at % 20]!),
        }))
        const { valid } = check(plain, unlimited)
        if (valid === false) violations++
        expect(check(History.from(events), unlimited).valid).toBe(valid)
      }),
      runs,
      () => expect(violations).toBeGreaterThan(0),
    )
  })
})

describe('two values', () => {
  const shuffled = (value: unknown, generate: fc.GeneratorValue): unknown => {
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return value.map((part) => shuffled(part, generate))
    const entries = Object.entries(value)
    const order = generate(fc.shuffledSubarray, entries, { minLength: entries.length })
    return Object.fromEntries(order.map(([key, part]) => [key, shuffled(part, generate)]))
  }
  const json = fc.jsonValue({ maxDepth: 3 }).map((value) => JSON.parse(JSON.stringify(value)) as unknown)

  test('are equal when only the order of keys differs', async () => {
    await fc.assert(
      fc.property(json, fc.gen(), (value, generate) => {
        expect(primitive(shuffled(value, generate))).toBe(primitive(value))
      }),
      runs,
    )
  })

  test('are equal exactly when they are deeply equal', async () => {
    const smallValues = fc.letrec<{ value: unknown }>((tie) => ({
      value: fc.oneof(
        { depthSize: 'small' },
        fc.constantFrom(null, true, 0, 1, '', '1', 'null', '[]', '\u0000[]', '\u0000"\u0000[]"'),
        fc.array(tie('value'), { maxLength: 2 }),
        fc.dictionary(fc.constantFrom('a', 'b'), tie('value'), {
          maxKeys: 2,
          noNullPrototype: true,
        }),
      ),
    })).value
    await fc.assert(
      fc.property(smallValues, smallValues, (one, other) => {
        expect(primitive(one) === primitive(other)).toBe(isDeepStrictEqual(one, other))
      }),
      { ...runs, numRuns: runs.numRuns * 20 },
    )
  })
})
