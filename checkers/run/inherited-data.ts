/** Checkers assume that a system starts empty. A program that keeps its data in the user's project does not. */
import type { Checker } from '../core/checker.ts'
import { findObservations } from '../shared/fault-events.ts'

/** Turns a violation into unknown if the user's own data may explain it, and names the files if a rule is untested. */
export const doubtInheritedData = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    const [outside] = verdict.valid === true ? [] : findObservations(history, 'outside-files')
    if (outside === undefined) return verdict
    const { files, inherited } = outside
    if (verdict.valid === 'unknown' && verdict.code === 'rule-not-tested')
      return { ...verdict, reason: `${verdict.reason}; the program wrote to ${files.join(', ')}` }
    if (verdict.valid !== false || inherited.length === 0) return verdict
    const cause = `the program keeps its data outside $SCHISM_DATA, and started from your ${inherited.join(', ')}`
    return {
      valid: 'unknown',
      code: 'inherited-data',
      reason: `${cause}; that may explain: ${verdict.anomalies[0].summary}`,
    }
  }, check)
