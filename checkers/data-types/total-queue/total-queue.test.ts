import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { classifyQueueElements } from '../../testing/basics.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { interleavings } from '../../testing/interleavings.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { createTotalQueueChecker, totalQueueChecker } from './index.ts'

const numRuns = propertyRuns(600)
const judge = (...text: readonly string[]): Verdict => totalQueueChecker(parseHistoryLines(...text), unlimited)
const enqueue = (value: number): string[] => [`0 invoke enqueue ${value}`, `0 ok enqueue ${value}`]
const dequeue = (value: number | null): string[] => ['1 invoke dequeue', `1 ok dequeue ${value}`]
const drain = (elements: readonly number[]): string[] => ['1 invoke drain', `1 ok drain ${JSON.stringify(elements)}`]

// jepsen/test/jepsen/checker_test.clj, total-queue-test.
describe("Jepsen's total-queue-test", () => {
  const asJepsen = createTotalQueueChecker({ drained: 'assumed', indeterminate: 'takes-nothing' })

  test('an empty history is unknown, although Jepsen calls it valid', () => {
    expect(judge()).toMatchObject({ valid: 'unknown', code: 'vacuous' })
  })

  test('a history in which every enqueued element is dequeued is valid', () => {
    const text = [
      '1 invoke enqueue 1',
      '2 invoke enqueue 2',
      '2 ok enqueue 2',
      '3 invoke dequeue 1',
      '3 ok dequeue 1',
      '3 invoke dequeue 2',
      '3 ok dequeue 2',
    ]
    expect(asJepsen(parseHistoryLines(...text), unlimited)).toEqual({
      valid: true,
      stats: {
        attempted: 2,
        acknowledged: 1,
        dequeued: 2,
        lost: 0,
        unexpected: 0,
        duplicated: 0,
        recovered: 1,
      },
    })
  })

  const pathological = [
    '1 invoke enqueue "hung"',
    '2 invoke enqueue "enqueued"',
    '2 ok enqueue "enqueued"',
    '3 invoke enqueue "dup"',
    '3 ok enqueue "dup"',
    '4 invoke dequeue',
    '5 invoke dequeue',
    '5 ok dequeue "wtf"',
    '6 invoke dequeue',
    '6 ok dequeue "dup"',
    '7 invoke dequeue',
    '7 ok dequeue "dup"',
  ]
  const stats = { attempted: 3, acknowledged: 2, unexpected: 1, duplicated: 1, recovered: 0 }

  test('the pathological history has a lost, an unexpected and a duplicated element', () => {
    expect(asJepsen(parseHistoryLines(...pathological), unlimited)).toMatchObject({
      valid: false,
      stats: { ...stats, lost: 1 },
      anomalies: [
        { type: 'lost', elements: ['enqueued'], ops: [1] },
        { type: 'unexpected', elements: ['wtf'], ops: [6] },
      ],
    })
  })

  test('by default, the pathological history has no lost element, because the hung dequeue may have removed it', () => {
    expect(judge(...pathological)).toMatchObject({ valid: false, stats: { ...stats, lost: 0 } })
  })
})

describe('a queue is invalid when', () => {
  test('an acknowledged element is never dequeued and the queue is found empty, which is reported as lost', () => {
    const [anomaly] = listAnomalies(judge(...enqueue(1), ...enqueue(2), ...drain([1])))
    expect(anomaly).toEqual({
      type: 'lost',
      ops: [2, 4],
      elements: [2],
      summary:
        '1 acknowledged enqueue never came out: 2; 2 was acknowledged to process 0 at event 3, and the ' +
        'queue was empty when process 1 asked at event 4',
    })
  })

  test('more elements are missing than indeterminate dequeues can have removed', () => {
    const text = ['2 invoke dequeue', '2 info dequeue !timeout', ...enqueue(1), ...enqueue(2)]
    const verdict = judge(...text, ...dequeue(null))
    expect(verdict).toMatchObject({ valid: false, stats: { lost: 1 } })
    expect(listAnomalies(verdict)[0]).toMatchObject({ ops: [2, 6], elements: [1, 2] })
    expect(listAnomalies(verdict)[0]?.summary).toContain('can have taken no more than 1 of them')
  })

  test('an element is dequeued although its enqueue failed', () => {
    const text = ['0 invoke enqueue 1', '0 fail enqueue 1 !refused', ...dequeue(1)]
    expect(listAnomalies(judge(...text))).toMatchObject([
      {
        type: 'unexpected',
        ops: [2],
        summary: expect.stringContaining('every enqueue of it failed'),
      },
    ])
  })

  test('it promises exactly-once delivery and delivers an element twice', () => {
    const history = parseHistoryLines(...enqueue(1), ...dequeue(1), ...drain([1]))
    expect(totalQueueChecker(history, unlimited)).toMatchObject({
      valid: true,
      stats: { duplicated: 1 },
    })
    expect(createTotalQueueChecker({ delivery: 'exactly-once' })(history, unlimited)).toMatchObject({
      anomalies: [{ type: 'duplicated', ops: [0, 2, 4], elements: [1] }],
    })
  })
})

describe('a queue is unknown when', () => {
  const reasons: Record<string, readonly [readonly string[], string]> = {
    'it was not drained': [
      enqueue(1),
      'the queue was not shown to be empty after 1 of 1 acknowledged enqueues that never came out (1)',
    ],
    'an element is missing, but another was dequeued after the queue was found empty': [
      [...enqueue(1), ...enqueue(2), ...dequeue(null), ...dequeue(2)],
      'the queue was not shown to be empty after 1 of 2 acknowledged enqueues that never came out (1)',
    ],
    'a dequeue of unknown outcome may have taken the missing element': [
      [...enqueue(1), '2 invoke dequeue', '2 info dequeue !timeout', ...dequeue(null)],
      'dequeues of unknown outcome may have taken what never came out (1)',
    ],
    'a drain of unknown outcome may have taken all missing elements': [
      [...enqueue(1), ...enqueue(2), '2 invoke drain', '2 info drain !timeout', ...dequeue(null)],
      'dequeues of unknown outcome may have taken what never came out (1, 2)',
    ],
  }
  for (const [name, [text, reason]] of Object.entries(reasons))
    test(name, () => {
      expect(judge(...text)).toMatchObject({ valid: 'unknown', reason })
    })
})

describe('on random histories', () => {
  const histories = interleavings({
    call: fc.oneof(
      { weight: 4, arbitrary: fc.record({ f: fc.constant('enqueue'), value: fc.nat(2) }) },
      { weight: 4, arbitrary: fc.constant({ f: 'dequeue', value: null }) },
      { weight: 1, arbitrary: fc.constant({ f: 'drain', value: null }) },
    ),
    answer: ({ f, value }, pick) =>
      f === 'enqueue' ? value : f === 'dequeue' ? [0, 1, 2, null][pick % 4] : [[], [0], [1], [1, 2], [0, 0]][pick % 5],
    maxEvents: 20,
  })

  test('the checker agrees with the oracle on lost, unexpected and duplicated elements', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const verdict = createTotalQueueChecker({ delivery: 'exactly-once' })(history, unlimited)
        const { lost, waiting, unexpected, duplicated } = classifyQueueElements(history)
        expect(verdict.stats).toMatchObject({ lost })
        const elements = (type: string) => listAnomalies(verdict).find((one) => one.type === type)?.elements
        expect((elements('unexpected') ?? []).toSorted()).toEqual(unexpected.toSorted())
        expect((elements('duplicated') ?? []).toSorted()).toEqual(duplicated.toSorted())
        expect(verdict.valid === false).toBe(lost + unexpected.length + duplicated.length > 0)
        if (verdict.valid === true) expect(waiting).toBe(0)
      }),
      { numRuns },
    )
  })

  test('every proof shows its anomaly on its own, and is minimal if it has at most one enqueue', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const check = createTotalQueueChecker({ delivery: 'exactly-once' })
        for (const { type, ops } of listAnomalies(check(history, unlimited))) {
          const hasAnomaly = (some: readonly number[]): boolean => {
            const fates = classifyQueueElements(restrictToOperations(history, some))
            if (type === 'lost') return fates.lost > 0
            return fates[type as 'unexpected' | 'duplicated'].length > 0
          }
          const enqueues = [...restrictToOperations(history, ops).operations()].filter(
            ({ invoke: { f } }) => f === 'enqueue',
          )
          expect(hasAnomaly(ops)).toBe(true)
          // Copies of an element are indistinguishable, so a proof lists all of them and may not be minimal.
          if (enqueues.length > 1) continue
          for (const op of ops) expect(hasAnomaly(ops.filter((other) => other !== op))).toBe(false)
        }
      }),
      { numRuns },
    )
  })
})
