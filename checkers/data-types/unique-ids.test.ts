import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { findDuplicateIds } from '../testing/basics.ts'
import { parseHistoryLines, restrictToOperations } from '../testing/histories.ts'
import { interleavings } from '../testing/interleavings.ts'
import { propertyRuns } from '../testing/runs.ts'
import { listAnomalies } from '../testing/verdicts.ts'
import { uniqueIdsChecker } from './unique-ids.ts'

const numRuns = propertyRuns(600)
const generate = (process: number, id: unknown): string[] => [
  `${process} invoke generate`,
  `${process} ok generate ${JSON.stringify(id)}`,
]

test('distinct IDs of any type are valid', () => {
  const text = [...generate(0, 1), ...generate(1, '1'), ...generate(0, ['n1', 1]), ...generate(0, 'a')]
  expect(uniqueIdsChecker(parseHistoryLines(...text), unlimited)).toEqual({
    valid: true,
    stats: { attempted: 4, acknowledged: 4, duplicated: 0 },
  })
})

// Jepsen's own `unique-ids` docstring: all ok :generate operations must have distinct values.
test('an ID that is returned repeatedly is a duplicate, and the proof has its first two operations', () => {
  const text = [...generate(0, 7), ...generate(1, 8), ...generate(2, 7), ...generate(3, 7)]
  expect(uniqueIdsChecker(parseHistoryLines(...text), unlimited)).toMatchObject({
    valid: false,
    stats: { duplicated: 1, lowest: 7, highest: 8 },
    anomalies: [
      {
        type: 'duplicated',
        ops: [0, 4],
        elements: [7],
        summary:
          '1 id given more than once: 7; 7 was given 3 times, first to process 0 at event 1 and then ' +
          'to process 2 at event 5',
      },
    ],
  })
})

describe('the verdict is unknown when', () => {
  const reasons: Record<string, readonly [readonly string[], string]> = {
    'no id was generated': [['0 invoke generate', '0 fail generate'], 'no id was generated'],
    'a successful generate returns no ID': [
      generate(0, null),
      'unique-ids cannot read this history: operation 0: generate completed without an id',
    ],
    'the history has operations other than generate': [
      ['0 invoke read'],
      'unique-ids cannot read this history: operation 0: f "read": expected generate',
    ],
  }
  for (const [name, [text, reason]] of Object.entries(reasons))
    test(name, () => {
      expect(uniqueIdsChecker(parseHistoryLines(...text), unlimited)).toMatchObject({
        valid: 'unknown',
        reason,
      })
    })
})

test('on random histories the checker finds exactly the duplicate IDs, with minimal proofs', async () => {
  const histories = interleavings({
    call: fc.constant({ f: 'generate', value: null }),
    answer: (_, pick) => (pick % 8 === 0 ? 'a' : pick),
    maxEvents: 24,
  })
  await fc.assert(
    fc.property(histories, (history) => {
      const verdict = uniqueIdsChecker(history, unlimited)
      const [anomaly] = listAnomalies(verdict)
      const expected = findDuplicateIds(history)
      expect((anomaly?.elements ?? []).toSorted()).toEqual(expected.toSorted())
      if (anomaly === undefined) return
      expect(findDuplicateIds(restrictToOperations(history, anomaly.ops))).toHaveLength(1)
      for (const op of anomaly.ops)
        expect(
          findDuplicateIds(
            restrictToOperations(
              history,
              anomaly.ops.filter((o) => o !== op),
            ),
          ),
        ).toEqual([])
    }),
    { numRuns },
  )
})
