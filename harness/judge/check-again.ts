/**
 * Rules for checking a stored run a second time. A truncated history, a missing checker or a check that hits its limits
 * must not overwrite a stored verdict.
 */
import { hasReason, INVARIANT_PREFIX, outcomeOfReason } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { withNotes, withReasons } from './record.ts'

export interface RecheckResult {
  readonly verdict: VerdictRecord
  /** Whether the new verdict replaces the stored one. */
  readonly replaces: boolean
}

/** The workloads of all test files have one name, so only the invariants show that a file does not belong to a run. */
const findMissingChecker = (fresh: VerdictRecord, stored: VerdictRecord): string | undefined =>
  Object.keys(stored.checkers).find((name) => name.startsWith(INVARIANT_PREFIX) && !Object.hasOwn(fresh.checkers, name))

export const compareWithStored = (fresh: VerdictRecord, stored: VerdictRecord): RecheckResult => {
  // Errors and interrupts are copied from the stored verdict, because they cannot be recomputed from the history.
  const lasting = stored.reasons.filter((reason) => outcomeOfReason(reason) !== 'unknown')
  const verdict = withReasons(fresh, lasting)
  const [now, before] = [fresh.events ?? 0, stored.events ?? 0]
  if (now < before) {
    const message = `the history has ${now} events, but had ${before} when its verdict was "${stored.outcome}"`
    return {
      verdict: withReasons(verdict, [{ code: 'history-shortened', message }]),
      replaces: false,
    }
  }
  const missing = findMissingChecker(fresh, stored)
  if (missing !== undefined) {
    const message = `this check lacks "${missing}", which has judged the run; is it the file of another test?`
    return { verdict: withReasons(verdict, [{ code: 'undecided', message }]), replaces: false }
  }
  const wasStopped = (['out-of-time', 'out-of-memory', 'masked-values'] as const).some((code) => hasReason(fresh, code))
  if (wasStopped && fresh.valid === 'unknown' && stored.valid !== 'unknown') {
    const note = `the stored verdict, "${stored.outcome}", stays, because this check has none`
    return { verdict: withNotes(verdict, [note]), replaces: false }
  }
  return { verdict, replaces: true }
}
