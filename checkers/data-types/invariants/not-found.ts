/** A mistyped route gives 404, and many checks accept what a query makes of that. */
import type { Checker } from '../../core/checker.ts'
import { findObservations } from '../../shared/fault-events.ts'

/**
 * Wraps a checker, so that it has tested nothing if one of its sources has only ever got 404. A violation stays one,
 * because a lost effect gives 404 too.
 * @param sources the queries or actions whose answers it judges
 */
export const requireFound = (sources: readonly string[], check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    const missed = findObservations(history, 'not-found').find(({ f }) => sources.includes(f))
    if (missed === undefined) return verdict
    const problem = `"${missed.f}" has only ever got 404, as for ${missed.request}`
    if (verdict.valid !== true) return { ...verdict, notes: [...(verdict.notes ?? []), `${problem}; check its route`] }
    const reason = `${problem}, so it has tested nothing; correct the route, or let setup or an action read it while it exists`
    return { valid: 'unknown', code: 'vacuous', reason, stats: {} }
  }, check)
