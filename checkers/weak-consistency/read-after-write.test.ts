import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { parseHistoryLines, restrictToOperations } from '../testing/histories.ts'
import { interleavings } from '../testing/interleavings.ts'
import { propertyRuns } from '../testing/runs.ts'
import readAfterWrite from './read-after-write.ts'

const check = (history: History) => readAfterWrite.check(history, unlimited)
const run = (process: number, f: string, value: unknown = null): string[] => [
  `${process} invoke ${f} ${f === 'read' ? null : value}`,
  `${process} ok ${f} ${value}`,
]

test('a read of a deleted value is stale, and the proof has the write, the delete and the read', () => {
  const history = parseHistoryLines(...run(0, 'write', 1), ...run(1, 'delete'), ...run(2, 'read', 1))
  expect(check(history)).toMatchObject({
    valid: false,
    anomalies: [
      {
        type: 'stale-read',
        ops: [0, 2, 4],
        summary: 'process 2 read 1 in a read that began at event 4, although process 1 had deleted it by event 3',
      },
    ],
  })
})

test('reads may disagree on whether an unfinished write has happened', () => {
  const reads = [...run(1, 'read', 2), ...run(1, 'read', 1)]
  expect(check(parseHistoryLines(...run(0, 'write', 1), '0 invoke write 2', ...reads)).valid).toBe(true)
})

test.each([
  ['nothing was read', run(0, 'write', 1)],
  ['the only read came before the write', [...run(1, 'read'), ...run(0, 'write', 1)]],
  ['no write was acknowledged', ['0 invoke write 1', '0 info write 1', ...run(1, 'read')]],
])('a history is unknown if %s', (_, events) => {
  expect(check(parseHistoryLines(...events))).toMatchObject({ valid: 'unknown', code: 'vacuous' })
})

test('a value that no client wrote is a phantom, even if no write was acknowledged', () => {
  expect(check(parseHistoryLines(...run(1, 'read', 7)))).toMatchObject({
    anomalies: [{ type: 'phantom' }],
  })
})

test('a slow write that ends last does not excuse a stale read', () => {
  const writes = ['0 invoke write 1', ...run(1, 'write', 2), ...run(1, 'write', 3), '0 ok write 1']
  expect(check(parseHistoryLines(...writes, ...run(2, 'read', 2))).valid).toBe(false)
})

test('a failed compare-and-set that reports a stale value is a stale read', () => {
  const cas = ['1 invoke cas [2,3]', '1 fail cas [2,3,1]']
  expect(check(parseHistoryLines(...run(0, 'write', 1), ...run(0, 'write', 2), ...cas)).valid).toBe(false)
})

/** Counts the wrong reads by the definition, in O(n³). */
const countWrongReads = (history: History): number => {
  const all = [...history.operations()].map(({ invoke, completion, outcome }) => ({
    isRead: invoke.f === 'read',
    value: invoke.f === 'read' ? completion?.value : invoke.value,
    outcome,
    start: invoke.index,
    end: outcome === 'info' ? Number.POSITIVE_INFINITY : completion!.index,
  }))
  const writes = all.filter(({ isRead, outcome }) => !isRead && outcome !== 'fail')
  const sources = [{ value: null, start: -1, end: -1 }, ...writes]
  const isExplained = (read: (typeof all)[number]): boolean =>
    sources.some(
      ({ value, start, end }) =>
        value === read.value &&
        start < read.end &&
        !writes.some((other) => end < other.start && other.end < read.start),
    )
  return all.filter((one) => one.isRead && one.outcome === 'ok' && !isExplained(one)).length
}

test.each([
  { maxEvents: 12, runs: 600 },
  { maxEvents: 300, runs: 40 },
])('finds the same wrong reads as the definition in up to $maxEvents events', async (size) => {
  const histories = interleavings({
    call: fc.constantFrom(
      { f: 'read', value: null },
      { f: 'read', value: null },
      { f: 'delete', value: null },
      { f: 'write', value: 1 },
      { f: 'write', value: 2 },
    ),
    answer: ({ f, value }, pick) => (f === 'read' ? pick % 3 || null : value),
    maxEvents: size.maxEvents,
  })
  await fc.assert(
    fc.property(histories, (history) => {
      const verdict = check(history)
      const expected = countWrongReads(history)
      expect([verdict.valid === false, verdict.stats?.wrongReads]).toEqual([expected > 0, expected])
      if (verdict.valid === false)
        expect(countWrongReads(restrictToOperations(history, verdict.anomalies[0].ops))).toBe(1)
    }),
    { numRuns: propertyRuns(size.runs) },
  )
})
