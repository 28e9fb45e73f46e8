import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { expectMinimalProofs } from '../../testing/minimal-proofs.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { findWatchViolations } from '../../testing/watch-oracle.ts'
import type { KeyChange } from './events.ts'
import { createWatchChecker, type WatchOptions } from './index.ts'

const numRuns = propertyRuns(400)

type Notice = readonly [revision: number, changes?: readonly KeyChange[]]
interface Op {
  readonly process: number
  readonly f: string
  readonly value: unknown
  readonly result: unknown
}

const write = (revision: number, ...changes: readonly KeyChange[]): Op => ({
  process: 9,
  f: 'write',
  value: { changes },
  result: { changes, revision },
})
const read = (revision: number): Op => ({ process: 8, f: 'read', value: null, result: revision })
/** Opens a watch. */
const open = (process: number, from: number, ...notices: readonly Notice[]): Op => ({
  process,
  f: 'watch',
  value: { from, forMs: 500 },
  result: { from, forMs: 500, notices },
})
/** Continues a watch that started at revision 1 and has covered all revisions before `from`. */
const resume = (process: number, from: number, ...notices: readonly Notice[]): Op => ({
  process,
  f: 'watch',
  value: { forMs: 500 },
  result: { start: 1, from, forMs: 500, notices },
})

/** Checks a history in which the operations run one after another, one per second. */
const judge = (options: WatchOptions, ...ops: readonly Op[]): Verdict => {
  const events = ops.flatMap(({ process, f, value, result }, at): EventInput[] => [
    { process, f, type: 'invoke', value, time: at * 1e9 },
    { process, f, type: 'ok', value: result, time: (at + 0.5) * 1e9 },
  ])
  return createWatchChecker(options)(History.from(events), unlimited)
}
const findAnomalyTypes = (...ops: readonly Op[]): readonly string[] =>
  listAnomalies(judge({ promise: 'linearizable' }, ...ops)).map(({ type }) => type)

const a1: KeyChange = ['a', 1]
const a2: KeyChange = ['a', 2]
const b3: KeyChange = ['b', 3]
const gone: KeyChange = ['a', null]
const writes = [write(2, a1), write(3, a2, b3), write(4, gone)]
const log: readonly Notice[] = [
  [2, [a1]],
  [3, [a2, b3]],
  [4, [gone]],
]

describe('a watch', () => {
  test('is valid when it reports every transaction once and in order, from its start revision', () => {
    expect(judge({ promise: 'linearizable' }, ...writes, open(0, 1, ...log), read(4))).toEqual({
      valid: true,
      stats: { writes: 3, transactions: 1, watches: 1, reported: 3, progressNotices: 0 },
    })
    expect(findAnomalyTypes(...writes, open(0, 3, log[1]!, [3]), resume(0, 4, log[2]!, [9]))).toEqual([])
  })

  test('may report an indeterminate write, but not a failed one', () => {
    const history = (type: 'info' | 'fail'): History =>
      History.from<EventInput>([
        { process: 0, type: 'invoke', f: 'write', value: { changes: [a1] } },
        { process: 0, type, f: 'write', value: { changes: [a1] } },
        { process: 1, type: 'invoke', f: 'watch', value: { from: 1 } },
        { process: 1, type: 'ok', f: 'watch', value: { from: 1, notices: [[2, [a1]]] } },
      ])
    expect(createWatchChecker({})(history('info'), unlimited).valid).toBe(true)
    expect(listAnomalies(createWatchChecker({})(history('fail'), unlimited))).toMatchObject([{ type: 'phantom' }])
  })

  test('that promises only order may lose changes', () => {
    const ops = [...writes, open(0, 1, log[0]!, log[2]!)]
    expect(judge({ promise: 'ordered' }, ...ops).valid).toBe(true)
    expect(judge({ promise: 'complete' }, ...ops).valid).toBe(false)
  })

  test.each<readonly [string, string, ...Notice[]]>([
    ['a change twice in one message', 'duplicated', [2, [a1, a1]]],
    ['the same change again at a later revision', 'altered', [2, [a1]], [5, [a1]]],
    ['two transactions with their revisions swapped', 'altered', [2, [a2, b3]], [3, [a1]]],
    ['half of a transaction', 'altered', [3, [a2]]],
  ])('that promises only order must not report %s', (_, type, ...rest) => {
    const notices = rest as readonly Notice[]
    const verdict = judge({ promise: 'ordered' }, ...writes, open(0, 1, ...notices))
    expect(listAnomalies(verdict)).toMatchObject([{ type }])
  })

  test('may repeat a progress notice, but its progress must not go back', () => {
    const back = ['nonmonotonic-progress']
    expect(findAnomalyTypes(...writes, open(0, 1, ...log, [4], [4]), resume(0, 5, [4]))).toEqual([])
    expect(findAnomalyTypes(...writes, open(0, 1, ...log), open(1, 90, [4]))).toEqual([])
    expect(findAnomalyTypes(...writes, open(0, 1, ...log, [3]))).toEqual(back)
    expect(findAnomalyTypes(...writes, open(0, 1, ...log, [9], [8]))).toEqual(back)
    expect(findAnomalyTypes(...writes, open(0, 1, ...log), resume(0, 5, [3]))).toEqual(back)
    const withoutStart = { ...resume(0, 5), result: { from: 5, notices: [[3]] } }
    expect(findAnomalyTypes(...writes, open(0, 1, ...log), withoutStart)).toEqual(back)
  })

  test('of a future revision does not count as having reached the last write, so the verdict is unknown', () => {
    expect(judge({}, ...writes, open(0, 1, log[0]!), open(1, 40_000)).valid).toBe('unknown')
  })

  test('is unknown if no watch reached the last write, or none reported anything', () => {
    expect(judge({}, ...writes, open(0, 1, log[0]!))).toMatchObject({
      reason: 'no watch reached the last acknowledged write (revision 4)',
    })
    expect(judge({}, ...writes, open(0, 1))).toMatchObject({ valid: 'unknown', code: 'vacuous' })
  })
})

describe('the checker detects the known bug in which', () => {
  test('a watch goes back to old revisions after a snapshot (etcd-io/etcd#15271)', () => {
    const within = open(0, 2, ...log, log[0]!, log[1]!, log[2]!)
    expect(findAnomalyTypes(...writes, within)).toEqual(['out-of-order', 'duplicated'])
    const verdict = judge({}, ...writes, open(0, 2, ...log), resume(0, 5, log[1]!, log[2]!))
    expect(listAnomalies(verdict)).toMatchObject([
      {
        type: 'out-of-order',
        ops: [8],
        summary:
          '2 reports out of order: process 0 got revision 3 although the same watch had covered all revisions before 5',
      },
    ])
  })

  test('a watch of a future revision reports old changes (etcd-io/etcd#20221)', () => {
    expect(listAnomalies(judge({}, ...writes, open(1, 2, ...log), open(0, 20_000, log[2]!)))).toMatchObject([
      {
        type: 'before-start',
        ops: [8],
        summary:
          '1 report before the requested start: process 0 got revision 4 although it had asked for changes from ' +
          'revision 20000 on',
      },
    ])
    const later = { ...resume(0, 20_000), result: { start: 20_000, from: 20_000, notices: log } }
    expect(findAnomalyTypes(...writes, open(0, 20_000), later)).toEqual(['before-start'])
  })

  test('a watch from the compacted revision misses the delete at that revision (etcd-io/etcd#18089)', () => {
    const verdict = judge({}, ...writes, write(5, ['c', 7]), open(0, 4, [5, [['c', 7]]]))
    expect(listAnomalies(verdict)).toMatchObject([
      {
        type: 'missing',
        ops: [4, 8],
        summary:
          '1 change missing from watches: process 0 covered revisions 4 to 5 without a=null of revision 4, ' +
          'which process 9 wrote',
      },
    ])
  })

  test('a slow watch skips changes and is not told of the compaction (etcd-io/etcd#17529)', () => {
    // No write reports its revision, so only the other watch proves that the skipped change happened.
    const lost = writes.map((one): Op => ({ ...one, result: { changes: [] } }))
    const verdict = judge({}, ...lost, open(0, 2, ...log), open(1, 2, log[0]!), resume(1, 3, log[2]!))
    expect(listAnomalies(verdict)).toMatchObject([{ type: 'missing', ops: [6, 10] }])
  })

  test('a change arrives after a progress notice that covers its revision (etcd-io/etcd#15220)', () => {
    expect(findAnomalyTypes(...writes, open(0, 2, [4], ...log))).toEqual(['after-progress'])
  })

  test('a persistent watch goes silent (ZOOKEEPER-4466)', () => {
    const silent = Array.from({ length: 12 }, () => resume(0, 3))
    const [first, ...others] = writes
    const verdict = judge({}, open(0, 1), first!, resume(0, 1, log[0]!), ...others, ...silent)
    expect(listAnomalies(verdict)).toMatchObject([{ type: 'undelivered', ops: [0, 6, 32] }])
    const soon = judge({}, open(0, 1), first!, resume(0, 1, log[0]!), ...others, ...silent.slice(4))
    expect(soon.valid).toBe('unknown')
  })

  test('a transaction is reported in two parts, and a read is older than a report', () => {
    const parts = open(0, 2, log[0]!, [3, [a2]], [3, [b3]], log[2]!)
    expect(findAnomalyTypes(...writes, parts, read(4))).toEqual(['split-transaction'])
    expect(findAnomalyTypes(...writes, open(0, 2, ...log), read(3))).toEqual(['unreadable'])
  })
})

test('the verdict is unknown for other operations, for malformed values, and when time runs out', () => {
  const other = [{ process: 0, type: 'invoke', f: 'add', value: 1 }] as const
  expect(createWatchChecker({})(History.from(other), unlimited)).toMatchObject({ valid: 'unknown' })
  for (const value of [null, { from: 1 }, { from: 1, notices: [5] }, { from: 1, notices: [[1, [2]]] }])
    expect(judge({}, { process: 0, f: 'watch', value: {}, result: value })).toMatchObject({
      reason: expect.stringContaining('cannot read this history'),
    })
  const exceeded = { exceeded: () => 'out of time' }
  expect(createWatchChecker({})(History.from(other), exceeded)).toMatchObject({
    reason: 'out of time',
  })
})

const changes: readonly KeyChange[] = [a1, a2, b3, gone]
const timing = {
  start: fc.double({ min: 0, max: 1, noNaN: true }),
  length: fc.double({ min: 0, max: 0.4, noNaN: true }),
} as const
const someChanges = fc.subarray([...changes], { minLength: 1, maxLength: 2 })
const scenarios = fc.record({
  /** The store's true history: one transaction for each revision, starting at 1. */
  log: fc.array(someChanges, { minLength: 1, maxLength: 4 }),
  outcomes: fc.array(fc.constantFrom('ok', 'ok', 'ok', 'info', 'fail'), {
    minLength: 4,
    maxLength: 4,
  }),
  writes: fc.array(fc.record(timing), { minLength: 4, maxLength: 4 }),
  watches: fc.array(
    fc.record({
      ...timing,
      process: fc.constantFrom(10, 10, 11),
      from: fc.integer({ min: 1, max: 4 }),
      first: fc.integer({ min: 1, max: 4 }),
      to: fc.integer({ min: 0, max: 5 }),
      continues: fc.boolean(),
      /** Wrong notices, each inserted at some index. A notice without changes is a progress notice. */
      wrong: fc.array(fc.tuple(fc.nat(4), fc.nat(5), fc.option(someChanges, { nil: undefined })), {
        maxLength: 2,
      }),
      isRight: fc.boolean(),
    }),
    { minLength: 1, maxLength: 4 },
  ),
  reads: fc.array(fc.record({ ...timing, revision: fc.nat(4) }), { maxLength: 1 }),
})

const buildHistory = ({
  log,
  outcomes,
  writes,
  watches,
  reads,
}: typeof scenarios extends fc.Arbitrary<infer T> ? T : never): History => {
  const timedEvents: { readonly at: number; readonly event: EventInput }[] = []
  const addOperation = (at: number, to: number, call: object, type: string, result: unknown): void => {
    timedEvents.push({ at, event: { ...call, type: 'invoke' } as EventInput })
    timedEvents.push({ at: to, event: { ...call, type, value: result } as EventInput })
  }
  log.forEach((some, nth) => {
    const { start, length } = writes[nth]!
    const call = { process: nth, f: 'write', value: { changes: some } }
    const result = { changes: some, revision: nth + 1 }
    // Halve the start times, so that most writes begin before the watches end.
    addOperation(start / 2, start / 2 + length, call, outcomes[nth]!, result)
  })
  // When each process's last call ended. Its next call must begin after that.
  const busyUntil = new Map<number, number>()
  for (const { start, length, process, from, to, continues, first, wrong, isRight } of watches) {
    const begin = Math.max(start, busyUntil.get(process) ?? 0) + 0.01
    const notices: Notice[] = log.flatMap((some, at): Notice[] =>
      from <= at + 1 && at + 1 <= to ? [[at + 1, some]] : [],
    )
    if (!isRight)
      for (const [at, revision, some] of wrong)
        notices.splice(at, 0, some === undefined ? [revision] : [revision, some])
    const isOpen = continues && busyUntil.has(process)
    const call = { process, f: 'watch', value: isOpen ? {} : { from } }
    const result = { start: isOpen ? Math.min(first, from) : from, from, notices }
    addOperation(begin, begin + length, call, 'ok', result)
    busyUntil.set(process, begin + length)
  }
  for (const { start, length, revision } of reads)
    addOperation(start, start + length, { process: 12, f: 'read', value: null }, 'ok', revision)
  return History.from(timedEvents.toSorted((a, b) => a.at - b.at).map(({ event }) => event))
}

describe('on random histories', () => {
  const check = createWatchChecker({ promise: 'linearizable', graceMs: 0 })

  test('the checker agrees with the oracle, and every proof is minimal', async () => {
    await fc.assert(
      fc.property(scenarios.map(buildHistory), (history) => {
        const anomalies = listAnomalies(check(history, unlimited))
        const types = anomalies.map(({ type }) => type)
        expect(types.toSorted()).toEqual([...findWatchViolations(history)].toSorted())
        expectMinimalProofs(history, check)
      }),
      { numRuns },
    )
  })
})
