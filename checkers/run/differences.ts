/**
 * On virtual time, the supervisor refuses a few calls. A failure after such a call may be its fault, and not the
 * system's.
 */
import type { Checker } from '../core/checker.ts'
import { findObservations } from '../shared/fault-events.ts'

const suspect = ({ message }: { readonly message: string }): string =>
  `virtual time may be the cause, because ${message}`

/**
 * Turns a checker's violation into unknown if the same node met a refused call before it. An anomaly without a node or
 * a time counts for all. A node that got ready after the call has another way, so its violation stays, with a note.
 */
export const excuseRefusedSyscalls = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid === true) return verdict
    const { node, time = Number.POSITIVE_INFINITY, summary = '' } = verdict.valid === false ? verdict.anomalies[0] : {}
    const differences = findObservations(history, 'difference').filter(
      (one) => one.time <= time && (node === undefined || one.node === node),
    )
    const [last, cause] = [differences.at(-1), differences.findLast((one) => !one.isSurvived)]
    if (last === undefined) return verdict
    if (cause === undefined) {
      const note = `probably harmless, because the node became ready afterwards: ${last.message}`
      return { ...verdict, notes: [...(verdict.notes ?? []), note] }
    }
    return verdict.valid === 'unknown'
      ? { ...verdict, reason: `${verdict.reason}; ${suspect(cause)}` }
      : { valid: 'unknown', code: 'differs-from-linux', reason: `${summary}; ${suspect(cause)}` }
  }, check)
