import { expect } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { restrictToOperations } from './histories.ts'
import { listAnomalies } from './verdicts.ts'

/** Asserts that each proof reproduces its anomaly on its own, and no longer does if any one operation is removed. */
export const expectMinimalProofs = (history: History, check: Checker): void => {
  const findAnomalies = (some: History) => listAnomalies(check(some, unlimited))
  for (const { type, ops } of findAnomalies(history)) {
    const hasAnomaly = (some: readonly number[]): boolean =>
      findAnomalies(restrictToOperations(history, some)).some((one) => one.type === type)
    expect(hasAnomaly(ops)).toBe(true)
    for (const op of ops) expect(hasAnomaly(ops.filter((other) => other !== op))).toBe(false)
  }
}
