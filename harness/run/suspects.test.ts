/** Which nodes the end of a run must see alive again. */
import { expect, test } from 'vitest'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { UnresponsiveTracker } from './suspects.ts'

type Outcome = readonly [type: string, f: string, seconds: number]

/** Whether a node is suspected after these operations, if clients wait for 5 s. */
const isSuspected = (outcomes: readonly Outcome[]): boolean => {
  const suspects = new UnresponsiveTracker(5e9, new Set(['read']))
  for (const [type, f, seconds] of outcomes) {
    const call = { process: 0, node: 'n1', f }
    const end = { ...call, type, time: seconds * 1e9, ...(type !== 'ok' && { error: 'sorry' }) }
    suspects.handleEvent({ ...call, type: 'invoke', time: 0 } as HistoryEvent)
    suspects.handleEvent(end as HistoryEvent)
  }
  return suspects.nodes.has('n1')
}

const GIVES_UP: Outcome = ['info', 'write', 1.5]

test.each<[string, readonly Outcome[], boolean]>([
  ['does not answer', [['fail', 'read', 5]], true],
  ['runs into its own timeout', [GIVES_UP], true],
  ['runs into its own timeout, also for reads', [GIVES_UP, ['fail', 'read', 1.5]], true],
  ['answers again', [GIVES_UP, ['ok', 'read', 1.5]], false],
  ['refuses at once again', [GIVES_UP, ['fail', 'read', 0.01]], false],
  ['refuses slowly', [GIVES_UP, ['fail', 'write', 1.5], ['fail', 'read', 1.5]], false],
  ['refuses at once, with an error that says nothing', [['info', 'write', 0.01]], false],
])('a node that %s', (_, outcomes, expected) => {
  expect(isSuspected(outcomes)).toBe(expected)
})
