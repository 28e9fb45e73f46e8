/**
 * Runs checkers on a history and records their verdict. Stored runs, in-memory runs and imported histories all use it.
 */

import { type Checker, combineValidity } from '../../checkers/core/checker.ts'
import { mergeExcuses, type UsedExcuse } from '../../checkers/core/excuses.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { pickMistake } from '../../checkers/core/mistakes.ts'
import { excuseLongTimes } from '../../checkers/run/expiry.ts'
import { explainNoSuccess } from '../../checkers/run/stats.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import { deriveConclusion, type Reason } from '../../results/contracts/outcome.ts'
import type { FoundAnomaly, VerdictRecord } from '../../results/contracts/run.ts'
import { storedVersions } from '../../results/contracts/versions.ts'
import { omitUndefined } from '../../results/defined.ts'
import { mapStrings } from '../base/foreign-text.ts'
import { maskSecrets } from '../base/secrets.ts'
import type { RunningLimits } from './limits.ts'
import { judgeRules, type VerdictWithRules } from './rules.ts'

/**
 * @param input the folder or file of the history, for the record
 * @param onViolation gets the verdict so far as soon as a checker has found a violation, in case a later one is
 * terminated
 */
export const judgeHistory = (
  input: string,
  history: History,
  checkers: Readonly<Record<string, Checker>>,
  limits: RunningLimits,
  onViolation?: (soFar: VerdictRecord) => void,
): VerdictRecord => {
  const stoppedBy: Record<string, Reason | undefined> = {}
  const verdicts: Record<string, VerdictWithRules> = {}
  for (const [name, check] of Object.entries(checkers)) {
    limits.takeExceeded()
    const found = excuseLongTimes(name, check(history, limits), history)
    stoppedBy[name] = limits.takeExceeded()
    // A checker that has used up its limits has decided no rule, and leaves no time to count their situations.
    const rules = stoppedBy[name] !== undefined && found.valid === 'unknown' ? [] : (check.rules ?? [])
    const verdict = mapStrings(judgeRules(rules, found, history), maskSecrets)
    verdicts[name] = verdict
    if (verdict.valid === false)
      onViolation?.({ ...makeVerdictRecord(input, verdicts, stoppedBy), events: history.length })
  }
  const record = makeVerdictRecord(input, verdicts, stoppedBy)
  const judged = { ...record, events: history.length }
  // A history without a successful operation passes trivially, so its verdict becomes unknown. A small run of a test
  // may have none, and still shows that the application has survived its faults.
  const hasProbed = () => findObservations(history, 'action-probe').length > 0
  const why = record.valid === true && !hasProbed() ? explainNoSuccess(history) : undefined
  if (why === undefined) return judged
  return withReasons({ ...judged, valid: 'unknown' }, [{ code: 'vacuous', message: why }])
}

/** Combines the verdicts of checkers. @param stoppedBy the limit that stopped a checker, by its name */
export const makeVerdictRecord = (
  input: string,
  checkers: Readonly<Record<string, VerdictWithRules>>,
  stoppedBy: Readonly<Record<string, Reason | undefined>> = {},
): VerdictRecord => {
  const entries = Object.entries(checkers)
  const anomalies = entries.flatMap(([checker, verdict]): FoundAnomaly[] =>
    verdict.valid === false
      ? verdict.anomalies.map((anomaly, nth) => ({
          ...anomaly,
          checker,
          ...omitUndefined({ rule: verdict.brokenRules?.[nth] }),
        }))
      : [],
  )
  const reasons = entries.flatMap(([checker, verdict]): Reason[] => {
    if (verdict.valid !== 'unknown') return []
    const code = stoppedBy[checker]?.code ?? verdict.code ?? 'undecided'
    return [{ code, message: verdict.reason, ...pickMistake(verdict), checker }]
  })
  const excuses = mergeExcuses(entries.flatMap(([, verdict]) => verdict.excuses ?? []))
  return {
    version: storedVersions.verdict,
    input,
    // An untested rule is often the consequence of another reason, so it comes last.
    ...deriveConclusion(
      reasons.toSorted((a, b) => Number(a.code === 'rule-not-tested') - Number(b.code === 'rule-not-tested')),
      anomalies.length > 0,
    ),
    valid: combineValidity(entries.map(([, { valid }]) => valid)),
    anomalies,
    rules: entries.flatMap(([checker, { rules = [] }]) => rules.map((rule) => ({ checker, ...rule }))),
    ...(excuses.length > 0 && { excuses }),
    checkers: Object.fromEntries(
      entries.map(([name, { valid, stats }]) => [name, { valid, ...omitUndefined({ stats }) }]),
    ),
    notes: entries.flatMap(([, verdict]) => verdict.notes ?? []),
  }
}

/** Adds reasons from outside the check, such as an infrastructure failure. A violation remains a violation. */
export const withReasons = (verdict: VerdictRecord, reasons: readonly Reason[]): VerdictRecord => ({
  ...verdict,
  ...deriveConclusion([...reasons, ...verdict.reasons], verdict.valid === false),
})

export const withNotes = (verdict: VerdictRecord, notes: readonly string[]): VerdictRecord => ({
  ...verdict,
  notes: [...verdict.notes, ...notes],
})

/** Adds excuses that no checker has granted. */
export const withExcuses = <T extends Pick<VerdictRecord, 'outcome' | 'excuses'>>(
  result: T,
  used: readonly UsedExcuse[],
): T => (used.length === 0 ? result : { ...result, excuses: mergeExcuses([...(result.excuses ?? []), ...used]) })
