import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Anomaly, unlimited, type Verdict } from '../../core/checker.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { correctLogHistories, findLogAnomalies, logHistories } from '../../testing/log.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { createLogChecker, logChecker } from './index.ts'

const numRuns = propertyRuns(600)
const judge = (...text: readonly string[]): Verdict => logChecker(parseHistoryLines(...text), unlimited)

/**
 * Sends messages to partition 0. A plain message is acknowledged without an offset; `[5, 1]` is message 1 at offset 5.
 */
const send = (process: number, ...messages: readonly unknown[]): string[] =>
  messages.flatMap((message) => [
    `${process} invoke send [["send", 0, ${Array.isArray(message) ? message[1] : message}]]`,
    `${process} ok send [["send", 0, ${JSON.stringify(message)}]]`,
  ])
const assign = (process: number, from: number): string[] => [
  `${process} invoke assign [[0, ${from}]]`,
  `${process} ok assign [[0, ${from}]]`,
]
/** A poll of partition 0 that returns the given pairs of offset and message. */
const poll = (process: number, ...messages: readonly (readonly [number, number])[]): string[] => [
  `${process} invoke poll [["poll", null]]`,
  `${process} ok poll [["poll", {"0": ${JSON.stringify(messages)}}]]`,
]
/** One transaction on partition 0. */
const txn = (process: number, ...parts: readonly unknown[]): string[] => [
  `${process} invoke txn ${JSON.stringify(parts)}`,
  `${process} ok txn ${JSON.stringify(parts)}`,
]

const subscribe = ['1 invoke subscribe [0]', '1 ok subscribe [0]']
const commit = (process: number, offset: number, outcome = 'ok'): string[] => [
  `${process} invoke commit [[0, ${offset}]]`,
  `${process} ${outcome} commit [[0, ${offset}]]`,
]

const exampleByAnomaly: Readonly<Record<string, readonly string[]>> = {
  vanished: [...send(0, 1), ...poll(1, [4, 1]), ...assign(2, 0), ...poll(2)],
  'lost-commit': [...send(0, 1), ...commit(2, 3), ...commit(2, 5), ...subscribe, ...poll(1, [4, 1])],
  'lost-write': [...send(0, 1, 2), ...assign(1, 0), ...poll(1, [4, 2])],
  unseen: [...send(0, 1), ...assign(1, 0), ...poll(1)],
  'inconsistent-offsets': [...send(0, 1, 2), ...poll(1, [4, 1]), ...poll(2, [4, 2])],
  duplicate: [...send(0, 1), ...poll(1, [4, 1], [5, 1])],
  'poll-skip': [...send(0, 1, 2, 3), ...poll(1, [1, 1], [2, 2]), ...poll(2, [1, 1]), ...poll(2, [3, 3])],
  'int-poll-skip': [...send(0, 1, 2, 3), ...poll(1, [1, 1], [2, 2]), ...poll(2, [1, 1], [3, 3])],
  'nonmonotonic-poll': [...send(0, 1), ...poll(1, [1, 1]), ...poll(1, [1, 1])],
  'int-nonmonotonic-poll': [...send(0, 1, 2), ...poll(1, [1, 1], [2, 2], [1, 1])],
  'nonmonotonic-send': [...send(0, [2, 1], [1, 2]), ...poll(1, [1, 2], [2, 1])],
  'int-nonmonotonic-send': [...txn(0, ['send', 0, [2, 1]], ['send', 0, [1, 2]]), ...poll(1, [1, 2], [2, 1])],
  'precommitted-read': txn(0, ['send', 0, [1, 1]], ['poll', { 0: [[1, 1]] }]),
  G1c: [
    '0 invoke txn [["send", 0, 1], ["poll", null]]',
    '1 invoke txn [["send", 1, 2], ["poll", null]]',
    '0 ok txn [["send", 0, [0, 1]], ["poll", {"1": [[0, 2]]}]]',
    '1 ok txn [["send", 1, [0, 2]], ["poll", {"0": [[0, 1]]}]]',
  ],
  G1a: ['0 invoke send [["send", 0, 1]]', '0 fail send [["send", 0, 1]] !refused', ...poll(1, [1, 1])],
  unexpected: [...poll(1, [1, 1]), ...send(0, 1)],
}

describe('the log checker reports', () => {
  test.each(Object.entries(exampleByAnomaly))('only %s for a minimal example of that anomaly', (type, text) => {
    expect(listAnomalies(judge(...text)).map((anomaly) => anomaly.type)).toEqual([type])
  })

  test('int-send-skip only if transactions are isolated', () => {
    const history = parseHistoryLines(
      ...txn(0, ['send', 0, [1, 1]], ['send', 0, [3, 3]]),
      ...send(1, [2, 2]),
      ...poll(1, [1, 1], [2, 2], [3, 3]),
    )
    expect(logChecker(history, unlimited)).toMatchObject({
      valid: true,
      stats: { 'int-send-skip': 1 },
    })
    expect(createLogChecker({ transactions: 'isolated' })(history, unlimited)).toMatchObject({
      anomalies: [{ type: 'G0' }, { type: 'int-send-skip', ops: [0, 2], elements: [3] }],
    })
  })

  test('G0 only if transactions are isolated', () => {
    const history = parseHistoryLines(
      '0 invoke txn [["send", 0, 1], ["send", 1, 2]]',
      '1 invoke txn [["send", 0, 3], ["send", 1, 4]]',
      '0 ok txn [["send", 0, [0, 1]], ["send", 1, [1, 2]]]',
      '1 ok txn [["send", 0, [1, 3]], ["send", 1, [0, 4]]]',
      ...assign(2, 0),
      '2 invoke poll [["poll", null]]',
      '2 ok poll [["poll", {"0": [[0, 1], [1, 3]], "1": [[0, 4], [1, 2]]}]]',
    )
    expect(logChecker(history, unlimited).valid).toBe(true)
    expect(createLogChecker({ transactions: 'isolated' })(history, unlimited)).toMatchObject({
      anomalies: [{ type: 'G0', ops: [0, 1] }],
    })
  })

  test('unseen for an indeterminate transaction of which only one message is visible', () => {
    const torn = ['invoke', 'info'].map((type) => `0 ${type} txn [["send", 0, 1], ["send", 0, 2]]`)
    expect(listAnomalies(judge(...torn, ...assign(1, 0), ...poll(1, [0, 1]), ...poll(1)))).toMatchObject([
      { type: 'unseen', elements: [2] },
    ])
  })

  test('G1a and precommitted-read for a failed transaction that polled its own message', () => {
    const verdict = judge(
      '0 invoke txn [["send", 0, 1], ["poll", null]]',
      '0 fail txn [["send", 0, 1], ["poll", {"0": [[0, 1]]}]] !aborted',
    )
    expect(listAnomalies(verdict)).toMatchObject([{ type: 'G1a' }, { type: 'precommitted-read' }])
  })

  test('a lost write with the operations that prove it', () => {
    expect(listAnomalies(judge(...exampleByAnomaly['lost-write']!))).toEqual([
      {
        type: 'lost-write',
        ops: [0, 2, 4, 6],
        elements: [1],
        summary:
          '1 message: 1; message 1 of partition 0: it was acknowledged, and process 1, which read the partition ' +
          'from its beginning, got message 2, which was sent later, and not this one',
      },
    ])
  })
})

describe('a log is valid', () => {
  const unknown = ['0 invoke send [["send", 0, 1]]', '0 info send [["send", 0, 1]] !timeout']

  test('whether or not an indeterminate send appears in it', () => {
    const rest = [...send(2, 2), ...assign(1, 0)]
    expect(judge(...unknown, ...rest, ...poll(1, [7, 2])).valid).toBe(true)
    expect(judge(...unknown, ...rest, ...poll(1, [6, 1], [7, 2])).valid).toBe(true)
  })

  test('if a client is assigned a later offset, or restarts after an error', () => {
    const sent = [...send(0, 1, 2, 3), ...poll(2, [1, 1], [2, 2], [3, 3])]
    expect(judge(...sent, ...assign(1, 3), ...poll(1, [3, 3])).valid).toBe(true)
    const error = ['1 invoke poll [["poll", null]]', '1 fail poll [["poll", null]] !timeout']
    const again = [...assign(1, 3), ...poll(1, [3, 3]), ...error, ...poll(1, [1, 1])]
    expect(judge(...sent, ...again).valid).toBe(true)
  })

  test('if the last send of a client never completes', () => {
    const open = '0 invoke send [["send", 0, 2]]'
    expect(judge(...send(0, [1, 1]), open, ...poll(1, [1, 1], [2, 2])).valid).toBe(true)
  })

  test('if a consumer group rebalances', () => {
    const text = [...send(0, 1), '1 invoke subscribe [0]', '1 ok subscribe [0]']
    expect(judge(...text, ...poll(1, [1, 1]), ...poll(1, [1, 1])).valid).toBe(true)
    const again = ['poll', { 0: [[1, 1]] }]
    expect(judge(...text, ...txn(1, again, again, ['rebalance', [0]])).valid).toBe(true)
  })

  test.each(
    Object.entries({
      'begins at the committed offset': [...commit(2, 4), ...subscribe],
      'subscribed before the commit': [...subscribe, ...commit(2, 5)],
      'polls below the offset of an indeterminate commit': [...commit(2, 5, 'info'), ...subscribe],
      'starts at the offset of a later commit that moved the group back': [
        ...commit(2, 5),
        ...commit(2, 4),
        ...subscribe,
      ],
      'starts at the offset of an indeterminate commit that may have taken effect last': [
        ...commit(3, 4, 'info'),
        ...commit(2, 5),
        ...subscribe,
      ],
    }),
  )('if a member of the group %s', (_, text) => {
    expect(judge(...send(0, 1), ...text, ...poll(1, [4, 1])).valid).toBe(true)
  })
})

describe('a log is unknown', () => {
  test('if no client polled far enough to miss an acknowledged message', () => {
    expect(judge(...send(0, 1, 2), ...poll(1, [1, 1]))).toMatchObject({
      valid: 'unknown',
      reason: 'nobody got 1 acknowledged messages, but no client is known to have passed them',
    })
  })

  test('if no message was polled, or a message was sent twice', () => {
    expect(judge(...send(0, 1))).toMatchObject({ valid: 'unknown', code: 'vacuous' })
    expect(judge(...send(0, 1, 1))).toMatchObject({ valid: 'unknown' })
  })
})

test('on random histories the checker agrees with the oracle', async () => {
  await fc.assert(
    fc.property(logHistories, (history) => {
      const verdict = createLogChecker({ transactions: 'isolated' })(history, unlimited)
      const isCycle = ({ type }: Anomaly): boolean => /^G(0|1c)/.test(type)
      const types = Object.fromEntries(
        listAnomalies(verdict)
          .filter((one) => !isCycle(one))
          .map(({ type, elements }) => [type, elements!.toSorted()]),
      )
      const { cycle, ...others } = findLogAnomalies(history)
      expect(types).toEqual(others)
      expect(listAnomalies(verdict).some(isCycle)).toBe(cycle !== undefined)
    }),
    { numRuns },
  )
})

test('a correct log is never a violation', async () => {
  await fc.assert(
    fc.property(correctLogHistories, (history) => {
      expect(listAnomalies(logChecker(history, unlimited))).toEqual([])
    }),
    { numRuns },
  )
})

test('the operations of a proof show the anomaly on their own', async () => {
  await fc.assert(
    fc.property(logHistories, (history) => {
      const anomalies = listAnomalies(logChecker(history, unlimited))
      // Skip conflicting offsets: without the other operations, such a message could get a different offset.
      fc.pre(!anomalies.some(({ type }) => ['duplicate', 'inconsistent-offsets'].includes(type)))
      for (const { type, ops } of anomalies)
        expect(Object.keys(findLogAnomalies(restrictToOperations(history, ops)))).toContain(
          type.startsWith('G1c') ? 'cycle' : type,
        )
    }),
    { numRuns },
  )
})
