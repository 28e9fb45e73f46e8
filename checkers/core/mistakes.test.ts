/** The code that writes the error of an operation, and the code that reads it, must agree. */
import { expect, test } from 'vitest'
import { findOperationMistake, findSetupMistake, pickMistake, withMistake } from './mistakes.ts'
import {
  formatHttpError,
  formatProgramError,
  formatStepError,
  formatTimeout,
  isProgramError,
  isTimeout,
  readStepStatus,
} from './operation-errors.ts'

test.each([
  [200, undefined, undefined],
  [302, 'redirect', 'redirect'],
  [401, 'needs-login', 'setup-refused'],
  [405, 'no-route', 'setup-refused'],
  [409, undefined, 'setup-refused'],
  [422, 'bad-request', 'setup-refused'],
  [500, 'server-error', 'setup-refused'],
  [503, undefined, 'setup-too-early'],
])('the status %i means %s in an action and %s in setup, whatever the body says', (status, ofAction, ofSetup) => {
  const error = formatHttpError('POST /orders', status, 'GET /stock: 404')
  expect(findOperationMistake({ error })).toBe(ofAction)
  expect(findOperationMistake({ value: error })).toBe(ofAction)
  expect(findSetupMistake(error)).toBe(ofSetup)
})

test('the errors of stored histories keep their codes', () => {
  expect([formatTimeout(1000), formatStepError(502, 'bad')]).toEqual(['timed out after 1000 ms', '502 (bad)'])
  expect([formatTimeout(1000), 'the lock timed out'].map(isTimeout)).toEqual([true, false])
  expect([formatProgramError(13, 'no'), 'error in 13: no'].map(isProgramError)).toEqual([true, false])
  expect([502, 200].map((status) => readStepStatus(formatStepError(status, '404')))).toEqual([502, Number.NaN])
})

test("a field `mistake` of a user's own error counts only if it is one of the codes", () => {
  expect(pickMistake(withMistake(new Error('no'), 'wrong-port'))).toEqual({ mistake: 'wrong-port' })
  expect(pickMistake(Object.assign(new Error('no'), { mistake: 'mine' }))).toEqual({})
})
