import { expect } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { restrictToOperations } from './histories.ts'

/** Asserts that each proof reproduces its anomaly on its own, and no longer does if any one operation is removed. */
export const expectMinimalProofs = (history: History, check: Checker): void => {
  const anomaliesOf = (some: History) => {
    const verdict = check(some, unlimited)
    return verdict.valid === false ? verdict.anomalies : []
  }
  for (const { type, ops } of anomaliesOf(history)) {
    const departs = (some: readonly number[]): boolean =>
      anomaliesOf(restrictToOperations(history, some)).some((one) => one.type === type)
    expect(departs(ops)).toBe(true)
    for (const op of ops) expect(departs(ops.filter((other) => other !== op))).toBe(false)
  }
}
