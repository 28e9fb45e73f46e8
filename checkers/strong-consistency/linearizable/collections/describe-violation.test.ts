/** The anomaly types and summaries of collection violations. */
import { expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import type { Model } from '../../../core/model.ts'
import priorityQueue from '../../../models/priority-queue.ts'
import queue from '../../../models/queue.ts'
import { parseHistoryLines } from '../../../testing/histories.ts'
import { requireAnomalies } from '../../../testing/verdicts.ts'
import { linearizable } from '../index.ts'

const anomaly = (model: Model, ...text: readonly string[]) =>
  requireAnomalies(linearizable(model)(parseHistoryLines(...text), unlimited))[0]

const put = (value: number): string[] => [`0 invoke enqueue ${value}`, `0 ok enqueue ${value}`]

test('an element that overtakes an earlier element is reported as out-of-order', () => {
  const removals = ['1 invoke dequeue', '1 ok dequeue 7', '1 invoke dequeue', '1 ok dequeue 5']
  const found = anomaly(queue, ...put(5), ...put(7), ...removals)
  expect(found).toEqual({
    type: 'out-of-order',
    summary:
      'process 1 dequeued 7 between event 4 and event 5; 5 had not come out by then; ' +
      'although process 0 enqueued 5 between event 0 and event 1 and process 0 enqueued 7 between event 2 and event 3',
    ops: [0, 2, 4],
  })
})

test('a dequeue that finds a nonempty queue empty is reported as not-empty', () => {
  const found = anomaly(queue, ...put(5), '1 invoke dequeue', '1 ok dequeue null')
  expect(found.type).toBe('not-empty')
  expect(found.summary).toBe(
    'process 1 dequeued nothing: it was empty between event 2 and event 3, ' +
      'although 5 had gone in by event 1 and had not come out by then',
  )
})

test('dequeuing an element whose enqueue failed is reported as unexpected, and the summary names the failed enqueue', () => {
  const failed = ['0 invoke enqueue 5', '0 fail enqueue 5']
  const found = anomaly(queue, ...failed, '1 invoke dequeue', '1 ok dequeue 5')
  expect(found.type).toBe('unexpected')
  expect(found.summary).toMatch(
    /although 5 had not been put in by then; the enqueue that process 0 began at event 0 failed$/,
  )
})

test('an element that is dequeued twice is reported as duplicated', () => {
  const twice = ['1 invoke dequeue', '1 ok dequeue 5', '2 invoke dequeue', '2 ok dequeue 5']
  const found = anomaly(queue, ...put(5), ...twice)
  expect(found.type).toBe('duplicated')
  expect(found.summary).toContain('process 2 dequeued 5 between event 4 and event 5, and process 1')
})

test('an element that is dequeued before it is enqueued is reported as unexpected', () => {
  const found = anomaly(queue, '1 invoke dequeue', '1 ok dequeue 5', ...put(5))
  expect(found).toEqual({
    type: 'unexpected',
    summary: 'process 1 dequeued 5 between event 0 and event 1, ' + 'although 5 had not been put in by then',
    ops: [0],
  })
})

test('the summary starts with the key of the violation', () => {
  const found = anomaly(
    priorityQueue,
    '0 invoke insert@k 9',
    '0 ok insert@k 9',
    '0 invoke insert@k 10',
    '0 ok insert@k 10',
    '1 invoke extract-min@k',
    '1 ok extract-min@k 10',
  )
  expect(found.type).toBe('out-of-order')
  expect(found.summary).toMatch(/^key k: process 1 extracted 10 /)
})
