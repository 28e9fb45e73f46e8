/** Tests read atomic on histories with so many sessions that the read-your-writes check needs more than one batch. */
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import { type EventInput, HistoryBuilder } from '../../../core/history/history.ts'
import { createRwRegisterChecker } from '../../rw-register.ts'

const SESSIONS = 600
/** With this many keys, a batch holds 512 sessions. */
const KEYS = 2048
const LAST = SESSIONS - 1

type Step = readonly [f: 'r' | 'w', key: number, value: number]

/** One session writes 1 to all keys. Then each session updates its own key to 2, and the last session runs `steps`. */
const checkWithFinalTransaction = (steps: readonly Step[]) => {
  const builder = new HistoryBuilder()
  const perform = (process: number, value: readonly Step[]): void => {
    const invoked = value.map(([f, key, given]) => [f, key, f === 'r' ? null : given])
    builder.add({ process, type: 'invoke', f: 'txn', value: invoked } satisfies EventInput)
    builder.add({ process, type: 'ok', f: 'txn', value })
  }
  const all = Array.from({ length: KEYS }, (_, key): Step => ['w', key, 1])
  perform(0, all)
  for (let session = 0; session < SESSIONS; session++)
    perform(session, [
      ['r', session, 1],
      ['w', session, 2],
    ])
  perform(LAST, steps)
  return createRwRegisterChecker('strong-session-read-atomic')(builder.build(), unlimited)
}

describe('the last of many sessions', () => {
  test('may read its own write, and stale values of other sessions', () => {
    const others = Array.from({ length: LAST }, (_, key): Step => ['r', key, 1]).slice(1)
    expect(checkWithFinalTransaction([['r', LAST, 2]])).toMatchObject({ valid: true })
    expect(checkWithFinalTransaction(others)).toMatchObject({ valid: true })
  })

  test('must not read a value that it has overwritten', () => {
    const verdict = checkWithFinalTransaction([['r', LAST, 1]])
    expect(verdict).toMatchObject({ valid: false, stats: { 'fractured-read-process': 1 } })
  })
})
