/** Checkers assume that a system starts empty. A program that keeps its data in the user's project does not. */
import type { Checker } from '../core/checker.ts'
import { findObservations } from '../shared/fault-events.ts'

/** Turns a violation into unknown if the user's own data may explain it. */
export const doubtInheritedData = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const inherited = findObservations(history, 'outside-files').flatMap((one) => one.inherited)
    if (inherited.length === 0) return verdict
    const cause = `the program keeps its data outside $SCHISM_DATA, and started from your ${inherited.join(', ')}`
    return {
      valid: 'unknown',
      code: 'inherited-data',
      reason: `${cause}; that may explain: ${verdict.anomalies[0].summary}`,
    }
  }, check)
