/**
 * Judges a run whose system has idled for a long time. Logins, carts and certificates are meant to expire, and no test
 * says when. So other runs show whether they do the harm (`harness/experiments/expiry.ts`).
 */
import type { Verdict } from '../core/checker.ts'
import type { ExcuseName } from '../core/excuses.ts'
import type { History } from '../core/history/history.ts'
import { findObservations, type TimedObservation } from '../shared/fault-events.ts'
import { truncate } from '../shared/format.ts'
import { findPhaseStart } from './phases.ts'

/** @example formatAge(3599.5) // '1 h' */
export const formatAge = (s: number): string => {
  const [size, unit] = s >= 3570 ? [3600, 'h'] : s >= 59 ? [60, 'min'] : [1, 's']
  return `${Number((s / size).toFixed(s < 10 * size ? 1 : 0))} ${unit}`
}

/** Undefined unless the system has idled. The observation has the time at which that ended. */
export const findIdleTime = (history: History): TimedObservation<'idle'> | undefined =>
  findObservations(history, 'idle').find(({ forS, atS }) => Number.isFinite(forS) && Number.isFinite(atS))

/** @example 'the system idled for 1 h; schism suspended all nodes for 49 min of that' */
export const describeIdleTime = ({ forS, suspension }: TimedObservation<'idle'>): string =>
  `the system idled for ${formatAge(forS)}` +
  (suspension ? `; schism suspended all nodes for ${formatAge(suspension.forS)} of that` : '')

/** The plan's clock stops just before the idle time, s. */
const BEFORE_S = 1e-4

/**
 * Returns the function that converts a time of the history, in ns, to one of the plan, in s.
 * @param mainNs when the main phase began
 */
export const createPlanClock =
  (mainNs: number, idle: Pick<TimedObservation<'idle'>, 'time' | 'atS'> | undefined) =>
  (ns: number): number => {
    if (idle === undefined || idle.time < mainNs) return (ns - mainNs) / 1e9
    if (ns >= idle.time) return idle.atS + (ns - idle.time) / 1e9
    return Math.min((ns - mainNs) / 1e9, idle.atS - BEFORE_S)
  }

export const readPlanClock = (history: History) =>
  createPlanClock(findPhaseStart(history, 'main') ?? 0, findIdleTime(history))

const UNDECLARED =
  'the idle time alone causes this violation. If the effect of an action is meant to expire, give it expires: true'

const describeHalfOpen = (history: History): string =>
  `${findObservations(history, 'half-open')
    .flatMap(({ nodes }) => nodes)
    .join(' or ')} waits on a connection whose ` +
  'peer has lost power, and the run passes if that is reset. Give the connection a timeout or keepalives'

/**
 * Lets a checker's verdict pass if the history has the evidence that an expiry, a suspension or a timeout that the run
 * has not waited for has caused it.
 */
export const excuseLongTimes = (checker: string, verdict: Verdict, history: History): Verdict => {
  if (verdict.valid === true) return verdict
  const isAbout = ({ checkers }: { readonly checkers: unknown }) =>
    Array.isArray(checkers) && checkers.includes(checker)
  const problem = truncate(verdict.valid === false ? verdict.anomalies[0]!.summary : verdict.reason, 200)
  const excuse = (name: ExcuseName, detail: string): Verdict => ({
    valid: true,
    excuses: [...(verdict.excuses ?? []), { name, count: 1, detail }],
  })
  const withNote = (note: string): Verdict => ({ ...verdict, notes: [...(verdict.notes ?? []), note] })
  const timeout = findObservations(history, 'slow-timeout').find(isAbout)
  if (timeout?.withinS)
    return excuse('slow-timeout', `with ${formatAge(timeout.withinS)} more, this passes: ${problem}`)
  if (timeout) return withNote(describeHalfOpen(history))
  const [idle, evidence] = [findIdleTime(history), findObservations(history, 'expiry').find(isAbout)]
  if (idle === undefined || evidence === undefined) return verdict
  if (evidence.cause === 'undeclared') return withNote(UNDECLARED)
  const detail = `after ${formatAge(idle.forS)} of idling, ${problem}`
  if (evidence.cause === 'unknown') {
    const reason = `${detail}; no other run could show whether something was meant to expire`
    return { valid: 'unknown', code: 'no-reference', reason }
  }
  return excuse(evidence.cause === 'suspension' ? 'suspended' : 'expired', detail)
}
