/** Notes on histories that a client may have recorded wrongly. */
import { expect, test } from 'vitest'
import { HistoryBuilder } from '../../checkers/core/history/history.ts'
import { noteIndefiniteFailure, noteMismatchedTypes } from './recording-mistakes.ts'

const record = (...calls: { f: string; value: unknown; error?: string }[]) => {
  const builder = new HistoryBuilder()
  for (const call of calls) {
    builder.add({ type: 'invoke', process: 0, f: call.f, value: call.value })
    builder.add({ type: call.error === undefined ? 'ok' : 'fail', process: 0, ...call })
  }
  return builder.build()
}

test.each([
  ['write', 'Read timed out', true],
  ['add', 'ECONNRESET', true],
  ['write', 'not the leader', false],
  ['read', 'timeout', false],
])('a %s that failed with "%s" gets a note: %s', (f, error, isNoted) => {
  expect(noteIndefiniteFailure(record({ f, value: 1, error })) !== undefined).toBe(isNoted)
})

test.each([
  [1, '1', true],
  ['1', [1], true],
  [1, 2, false],
  [1, null, false],
])('a write of %j and a read of %j get a note: %s', (written, read, isNoted) => {
  const history = record({ f: 'write', value: written }, { f: 'read', value: read })
  expect(noteMismatchedTypes(history) !== undefined).toBe(isNoted)
})
