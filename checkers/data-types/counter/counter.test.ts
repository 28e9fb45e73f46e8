import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { History } from '../../core/history/history.ts'
import { countReadsOutOfBounds } from '../../testing/basics.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { interleavings } from '../../testing/interleavings.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { counterChecker, createCounterChecker } from './index.ts'

const numRuns = propertyRuns(600)
const judge = (...text: readonly string[]) => counterChecker(parseHistoryLines(...text), unlimited)

// jepsen/test/jepsen/checker_test.clj, counter-test.
describe("Jepsen's counter-test", () => {
  test('an empty history is unknown', () => {
    expect(judge()).toMatchObject({ valid: 'unknown', reason: 'the counter was never read' })
  })

  test('an initial read of 0 is valid', () => {
    expect(judge('0 invoke read', '0 ok read 0').valid).toBe(true)
  })

  test('a failed add is ignored', () => {
    expect(judge('0 invoke add 1', '0 fail add 1', '0 invoke read', '0 ok read 0').valid).toBe(true)
  })

  test('an initial read of 1 is too high', () => {
    expect(judge('0 invoke read', '0 ok read 1')).toMatchObject({
      anomalies: [
        {
          type: 'too-high',
          ops: [0],
          summary:
            '1 read too high: process 0 read 1 between event 0 and event 1, but the adds attempted before ' +
            'the read was over make it 0 at most',
        },
      ],
    })
  })

  test('among concurrent reads and adds, only the read above the sum of all adds is too high', () => {
    const invoked = [0, 1, 2, 3, 4, 5, 6, 7, 8].map((process) =>
      process % 2 === 0 ? `${process} invoke read` : `${process} invoke add ${2 ** ((process - 1) / 2)}`,
    )
    const answers = [6, 0, 3, 100, 15]
    const completed = [0, 1, 2, 3, 4, 5, 6, 7, 8].map((process) =>
      process % 2 === 0
        ? `${process} ok read ${answers[process / 2]}`
        : `${process} ok add ${2 ** ((process - 1) / 2)}`,
    )
    expect(judge(...invoked, ...completed)).toMatchObject({
      valid: false,
      stats: { reads: 5, tooHigh: 1, tooLow: 0 },
      anomalies: [{ type: 'too-high', ops: [6] }],
    })
  })

  test('when reads and adds overlap in turn, the upper bound grows with each invoked add', () => {
    const verdict = judge(
      '0 invoke read',
      '1 invoke add 1',
      '0 ok read 0',
      '0 invoke read',
      '1 ok add 1',
      '1 invoke add 2',
      '0 ok read 3',
      '0 invoke read',
      '1 ok add 2',
      '0 ok read 5',
    )
    expect(verdict).toMatchObject({
      stats: { reads: 3, tooHigh: 1 },
      anomalies: [{ type: 'too-high', ops: [7] }],
    })
  })
})

test('a read that lacks acknowledged adds is too low, and the proof has the fewest adds', () => {
  const add = (value: number) => [`0 invoke add ${value}`, `0 ok add ${value}`]
  const verdict = judge(...add(1), ...add(5), ...add(3), '1 invoke read', '1 ok read 4')
  expect(verdict).toMatchObject({
    valid: false,
    anomalies: [{ type: 'too-low', ops: [2, 6] }],
  })
})

test('a read may include or omit an indeterminate decrement', () => {
  const text = ['0 invoke add 5', '0 ok add 5', '1 invoke add -3', '1 info add -3 !timeout']
  for (const value of [2, 5]) expect(judge(...text, '2 invoke read', `2 ok read ${value}`).valid).toBe(true)
  expect(judge(...text, '2 invoke read', '2 ok read 1')).toMatchObject({ stats: { tooLow: 1 } })
  expect(judge(...text, '2 invoke read', '2 ok read 6')).toMatchObject({ stats: { tooHigh: 1 } })
})

test('each key is a separate counter, and the initial value is configurable', () => {
  const text = ['0 invoke add@x 5', '0 ok add@x 5', '0 invoke read@y', '0 ok read@y 10']
  const history = parseHistoryLines(...text, '0 invoke read@x', '0 ok read@x 15')
  expect(createCounterChecker({ initial: 10 })(history, unlimited).valid).toBe(true)
  expect(counterChecker(history, unlimited).valid).toBe(false)
})

describe('an eventually consistent counter', () => {
  const final = createCounterChecker({ reads: 'final' })
  const add = (value: number) => [`0 invoke add ${value}`, `0 ok add ${value}`]
  const read = (process: number, value: number) => [`${process} invoke read`, `${process} ok read ${value}`]

  test('may be stale in all reads but the final ones', () => {
    const lagging = [...add(1), ...read(1, 0), ...add(2), ...read(1, 1)]
    expect(final(parseHistoryLines(...lagging, ...read(2, 3)), unlimited)).toMatchObject({
      valid: true,
      stats: { reads: 1 },
    })
    expect(final(parseHistoryLines(...lagging, ...read(1, 3), ...read(2, 2)), unlimited)).toMatchObject({
      anomalies: [{ type: 'too-low', ops: [0, 4, 10] }],
    })
    expect(final(parseHistoryLines(...read(1, 0), ...add(1)), unlimited)).toMatchObject({
      valid: 'unknown',
      reason: 'the counter was never read once all adds were over',
    })
  })

  test('must stay within the bounds of the attempted adds, even in a stale read', () => {
    const judge = (early: number) =>
      final(parseHistoryLines(...add(2), ...add(-1), ...read(1, early), ...add(5), ...read(1, 6)), unlimited)
    expect([-2, -1, 2, 3].map((early) => judge(early).valid)).toEqual([false, true, true, false])
  })

  test('must be up to date in the final read of every node', () => {
    const events = [...parseHistoryLines(...add(3), ...read(1, 0), ...read(2, 3), ...read(1, 2))]
    const at = (nodes: readonly string[]) =>
      final(History.from(events.map((event) => ({ ...event, node: nodes[Math.floor(event.index / 2)]! }))), unlimited)
    expect(at(['n1', 'n1', 'n1', 'n2'])).toMatchObject({ stats: { reads: 2, tooLow: 1 } })
    expect(at(['n1', 'n2', 'n1', 'n2'])).toMatchObject({ stats: { reads: 2, tooLow: 1 } })
  })
})

test('a value that is not an integer cannot be checked', () => {
  expect(judge('0 invoke add 0.5', '0 ok add 0.5')).toMatchObject({
    reason: 'counter cannot read this history: operation 0: add of 0.5: expected a whole number up to 2^53',
  })
})

test('on random histories the checker agrees with the oracle, and every proof is minimal', async () => {
  const histories = interleavings({
    call: fc.oneof(
      fc.constant({ f: 'read', value: null }),
      fc.record({ f: fc.constant('add'), value: fc.integer({ min: -2, max: 3 }) }),
    ),
    answer: ({ f, value }, pick) => (f === 'read' ? (pick % 7) - 2 : value),
    maxEvents: 18,
  })
  await fc.assert(
    fc.property(histories, fc.constantFrom(0, 0, 2), (history, initial) => {
      const verdict = createCounterChecker({ initial })(history, unlimited)
      const expected = countReadsOutOfBounds(history, initial)
      expect(verdict.stats).toMatchObject(expected)
      expect(verdict.valid === false).toBe(expected.tooLow + expected.tooHigh > 0)
      for (const { type, ops } of listAnomalies(verdict)) {
        const wrong = (some: readonly number[]): number => {
          const { tooLow, tooHigh } = countReadsOutOfBounds(restrictToOperations(history, some), initial)
          return type === 'too-low' ? tooLow : tooHigh
        }
        expect(wrong(ops)).toBe(1)
        for (const op of ops) expect(wrong(ops.filter((other) => other !== op))).toBe(0)
      }
    }),
    { numRuns },
  )
})
