import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { FailedAssertion } from '../shared/fault-events.ts'
import { testExcuse } from '../testing/excuses.ts'
import { buildRunHistory, type Events, episode, observationEvents } from '../testing/run-histories.ts'
import { assertionChecker } from './assertions.ts'

const failure = (at: number, fields: Partial<FailedAssertion> = {}) =>
  observationEvents(at, { kind: 'assertion', node: 'n1', message: 'one leader', ...fields })
const ofSdk = (at: number, message: string, fields: Partial<FailedAssertion> = {}) =>
  failure(at, { message, isFromSdk: true, ...fields })

const judge = (...parts: readonly Events[]) => assertionChecker(buildRunHistory(...parts), unlimited)

const diskFull = episode(10, 20, { harm: 'may-end-targets' })

test('each failed assertion is one anomaly with its node, time, message and details', () => {
  const first = failure(2, { details: '{"term":3}' })
  expect(judge(first, failure(3, { node: 'n2' }), ofSdk(4, 'no gap'))).toMatchObject({
    valid: false,
    anomalies: [
      {
        type: 'assertion',
        summary: '"one leader" failed on n1 at 2.000 s: {"term":3} (and 1 later failure)',
        node: 'n1',
        time: 2e9,
      },
      { summary: '"no gap" failed on n1 by 4.000 s' },
    ],
  })
})

test('the verdict is unknown if the assertions of a node could not be read', () => {
  const unread = observationEvents(9, { kind: 'unread-assertions', node: 'n1', reason: 'a link' })
  expect(judge(unread).valid).toBe('unknown')
})

test.each([
  ['about a write error after a disk fault', [diskFull, ofSdk(60, 'WAL write error')]],
  [
    'with an I/O error in its details',
    [diskFull, ofSdk(15, 'flushed', { details: '{"err":"no space left on device"}' })],
  ],
  ['on a node with damaged files', [episode(10, 20, { harm: 'damages-data' }), ofSdk(30, 'gap')]],
])('a failed assertion %s is excused', (_, parts) => {
  expect(judge(...parts)).toMatchObject({ valid: true, excuses: [{ name: 'assertion-after-disk-fault', count: 1 }] })
})

testExcuse(
  'assertion-after-disk-fault',
  'a server that loses commits on a full disk',
  () => judge(diskFull, ofSdk(15, 'WAL truncate lost commits')).valid,
)

test.each([
  ['about a write error before the disk fault', [diskFull, ofSdk(5, 'write error')]],
  ['about a write error on another node', [diskFull, ofSdk(15, 'write error', { node: 'n2' })]],
  ['about a write error during a partition', [episode(10, 20), ofSdk(15, 'write error')]],
  ['of a simulated program', [diskFull, failure(15, { message: 'write error' })]],
])('a failed assertion %s is a violation', (_, parts) => {
  expect(judge(...parts).valid).toBe(false)
})

test('a note explains a failure during the liveness probe, whose operations the history lacks', () => {
  const final = observationEvents(5, { kind: 'phase', phase: 'final' })
  const counts = { nodes: {}, lacksWrite: false, silentMs: 1, timeoutMs: 9 }
  const probe = observationEvents(9, { kind: 'probe', ...counts })
  expect(judge(final, failure(7), probe).notes).toEqual([expect.stringContaining('still answers')])
  expect(judge(failure(3), final, probe).notes).toEqual([])
})
