import { expect, test } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import { testExcuse } from '../testing/excuses.ts'
import { buildRunHistory, type Events, episode, observationEvents } from '../testing/run-histories.ts'
import { excuseShownWrites } from './shown-writes.ts'

/** The values of the one register only grow, so no read may return less than what was acknowledged or read before. */
const checkGrowth: Checker = (history) => {
  let least = 0
  for (const { invoke, completion, outcome } of history.operations()) {
    if (outcome !== 'ok') continue
    const value = completion!.value as number
    if (value < least)
      return { valid: false, anomalies: [{ type: 'stale', summary: 'it is old', ops: [invoke.index] }] }
    least = value
  }
  return { valid: true }
}

const call = (at: number, f: string, value: number, type: 'ok' | 'info' = 'ok'): Events => [
  { process: at, f, key: 0, time: at * 1e9, type: 'invoke', value: f === 'read' ? null : value },
  { process: at, f, key: 0, time: at * 1e9 + 1, type, value },
]
const read = (at: number, value: number) => call(at, 'read', value)
const powerFailure = (at: number) => episode(at, at + 0.5, { episode: at, effects: { powerFailure: 'certain' } })
const declared = observationEvents(0, { kind: 'shows-unsynced' })
const writes = (second: 'ok' | 'info') => [call(1, 'write', 1), call(2, 'write', 2, second)]
const judge = (...parts: Events[]) => excuseShownWrites(checkGrowth)(buildRunHistory(...parts), unlimited)

test('a power failure may take a shown write back only if the engine permits that', () => {
  const run = [...writes('info'), read(4, 2), powerFailure(6), read(8, 1)]
  expect(judge(...run)).toMatchObject({ valid: false, notes: [expect.stringContaining('"shows_unsynced": true')] })
  expect(judge(declared, ...run)).toEqual({ valid: true, excuses: [{ name: 'shown-unsynced-write', count: 1 }] })
})

test.each([
  ['the loss of an older write', [read(4, 2), powerFailure(6), read(8, 0)]],
  ['a loss before the power failure', [read(4, 2), read(5, 1), powerFailure(6), read(8, 1)]],
  ['a loss in a kill', [read(4, 2), episode(6, 7), read(8, 1)]],
  ['the loss of a write that has survived a power failure', [powerFailure(3), read(4, 2), powerFailure(6), read(8, 1)]],
])('an engine that shows unsynced writes is still blamed for %s', (_, rest) => {
  expect(judge(declared, ...writes('info'), ...rest).valid).toBe(false)
})

testExcuse(
  'shown-unsynced-write',
  'the loss of an acknowledged write',
  () => judge(declared, ...writes('ok'), read(4, 2), powerFailure(6), read(8, 1)).valid,
)
