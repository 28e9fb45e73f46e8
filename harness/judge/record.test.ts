import { expect, test } from 'vitest'
import type { Checker } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import type { ReasonCode } from '../../results/contracts/outcome.ts'
import { startLimits } from './limits.ts'
import { judgeHistory, makeVerdictRecord, withReasons } from './record.ts'

const anomaly = { type: 'stale-read', summary: 'stale', ops: [1, 2] }
const verdicts = {
  valid: { valid: true },
  unknown: { valid: 'unknown', reason: 'out of time' },
  violation: { valid: false, anomalies: [anomaly] },
} as const

test('a violation outranks an interrupt, which outranks an error, which outranks everything else', () => {
  const outcomes = (...codes: readonly ReasonCode[]) =>
    Object.values(verdicts).map((linearizable) => {
      const reasons = codes.map((code) => ({ code, message: '' }))
      return withReasons(makeVerdictRecord('a run', { linearizable }), reasons).outcome
    })
  expect(outcomes()).toEqual(['valid', 'unknown', 'violation'])
  expect(outcomes('fault-failed')).toEqual(['error', 'error', 'violation'])
  expect(outcomes('fault-failed', 'interrupted')).toEqual(['interrupted', 'interrupted', 'violation'])
})

test("a checker stopped by a limit gets that limit's reason code, whatever its message", () => {
  const checkers: Record<string, Checker> = {
    hungry: (_, limits) => (limits.exceeded(2000) ? { valid: 'unknown', reason: 'anything' } : { valid: true }),
    puzzled: () => ({ valid: 'unknown', reason: 'out of memory' }),
  }
  const limits = startLimits({ timeoutMs: 60_000, memoryBytes: 1000 })
  expect(judgeHistory('a run', History.from([]), checkers, limits).reasons).toMatchObject([
    { checker: 'hungry', code: 'out-of-memory' },
    { checker: 'puzzled', code: 'undecided' },
  ])
})
