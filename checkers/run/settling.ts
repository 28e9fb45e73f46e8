/**
 * Judges how long a system took to settle. Final reads go on while it makes progress, and on virtual time for ten more
 * minutes. An effect that comes in that time is only late.
 */
import type { Checker, Verdict } from '../core/checker.ts'
import type { UsedExcuse } from '../core/excuses.ts'
import { History } from '../core/history/history.ts'
import { findObservations, readEpisodes } from '../shared/fault-events.ts'
import { findPhaseStart } from './phases.ts'
import { isCompletedBefore } from './tolerance.ts'

/** The statistic of a checker that has waited in vain for a missing effect: for how long; s. */
export const WAITED_STAT = 'waitedS'

/** The time from the last fault or the last call of the main phase until `atNs`. */
const measureQuietS = (history: History, atNs: number): number => {
  const finalAt = findPhaseStart(history, 'final') ?? 0
  let since = readEpisodes(history).reduce((last, { healedAt = 0 }) => Math.max(last, healedAt), 0)
  for (const { invoke, completion = invoke } of history.operations())
    if (invoke.time < finalAt) since = Math.max(since, completion.time)
  return Math.round((atNs - since) / 1e9)
}

const ADVICE = "; if the system may take longer, raise that, and the test's deadline if it has one"

/**
 * Adds the limit to a violation that a late effect could explain.
 * @param wrongAt when the last wrong reads began, if they went on beyond the settling time; ns
 */
export const nameLimit = (verdict: Verdict, history: History, settle: string, wrongAt?: number): Verdict => {
  const waitedS = wrongAt === undefined ? undefined : measureQuietS(history, wrongAt)
  const waited = waitedS === undefined ? '' : `, and the reads were wrong ${waitedS} s after the last fault or call`
  const notes = [...(verdict.notes ?? []), `the limit for late effects is settle=${settle}${waited}${ADVICE}`]
  return { ...verdict, notes, ...(waitedS !== undefined && { stats: { ...verdict.stats, [WAITED_STAT]: waitedS } }) }
}

export const excuseLateRecovery = (history: History, atNs: number): UsedExcuse => ({
  name: 'late-recovery',
  count: 1,
  detail: `recovers after ${measureQuietS(history, atNs)} s`,
})

/** Wraps the one checker of a run that reports a recovery after the settling time. */
export const withLateRecovery = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    const [settling] = findObservations(history, 'settling')
    if (settling?.outcome !== 'recovered') return verdict
    return { ...verdict, excuses: [...(verdict.excuses ?? []), excuseLateRecovery(history, settling.at)] }
  }, check)

/** The history as if it had been cut off during its final reads. No checker then takes a missing update for lost. */
const withoutEnd = (history: History): History => {
  const isEnd = (value: unknown) => value instanceof Object && 'phase' in value && value.phase === 'end'
  return History.from([...history].filter(({ process, value }) => process !== 'nemesis' || !isEnd(value)))
}

/**
 * Wraps a checker, so that a violation in the final reads names their limit. It is unknown if the system still made
 * progress when they ended.
 * @param settle the text of that option
 * @param mayBeLate false if the promise forbids late updates, or if the checker waits by itself
 */
export const withSettlingLimit = (check: Checker, settle: string, mayBeLate: boolean): Checker =>
  Object.assign<Checker, Checker>((history, limits): Verdict => {
    const verdict = check(history, limits)
    const finalAt = findPhaseStart(history, 'final')
    if (verdict.valid !== false || finalAt === undefined) return verdict
    if (verdict.anomalies.every((one) => isCompletedBefore(one, finalAt, history))) return verdict
    const [settling] = findObservations(history, 'settling')
    if (settling === undefined && !mayBeLate) return verdict
    if (settling?.outcome !== 'progressing')
      return nameLimit(verdict, history, settle, settling?.outcome === 'stuck' ? settling.at : undefined)
    const certain = check(withoutEnd(history), limits)
    if (certain.valid === false) return certain
    const waited = `${measureQuietS(history, settling.at)} s after the last fault or call`
    const reason = `the replicas still made progress when the final reads ended, ${waited}; allow more than settle=${settle}`
    return { valid: 'unknown', code: 'no-final-reads', reason }
  }, check)
