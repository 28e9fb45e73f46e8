import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { buildRunHistory, observationEvents } from '../testing/run-histories.ts'
import { excuseRefusedSyscalls } from './differences.ts'
import { createCrashChecker } from './processes.ts'

const check = excuseRefusedSyscalls(createCrashChecker({ mayRefuseTornFiles: false }))
const crash = observationEvents(5, { kind: 'exit', node: 'n1', exitCode: 1, upMs: 5000 })
const refusal = { kind: 'difference', node: 'n1', message: 'n1 met vmsplice(3)' } as const
const judge = (at: number, changes: object = {}) =>
  check(buildRunHistory(crash, observationEvents(at, { ...refusal, ...changes })), unlimited)

test('a crash after a refused call is unknown, and names the call', () => {
  expect(judge(4)).toMatchObject({
    valid: 'unknown',
    code: 'differs-from-linux',
    reason: expect.stringMatching(/^n1 ended with exit code 1 .* because n1 met vmsplice\(3\)$/),
  })
})

test('a call of another node, or a later one, excuses nothing', () => {
  expect(judge(4, { node: 'n2' }).valid).toBe(false)
  expect(judge(6).valid).toBe(false)
})

test('a call without which the node got ready only adds a note', () => {
  expect(judge(0, { isSurvived: true })).toMatchObject({
    valid: false,
    notes: [expect.stringMatching(/^probably harmless.*vmsplice/)],
  })
})
