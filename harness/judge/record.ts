/** Runs checkers on a history and records their verdict. Stored runs, in-memory runs and imported histories all use it. */
import { type Checker, combineValidity, type Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { explainNoSuccess } from '../../checkers/run/stats.ts'
import { defined } from '../../results/defined.ts'
import { conclude, type Reason } from '../../results/outcome.ts'
import type { FoundAnomaly, VerdictRecord } from '../../results/run.ts'
import { mapStrings } from '../base/foreign-text.ts'
import { maskSecrets } from '../base/secrets.ts'
import type { RunningLimits } from './limits.ts'

/**
 * @param input the folder or file of the history, for the record
 * @param onViolation gets the verdict so far as soon as a checker has found a violation, in case a later one is terminated
 */
export const judgeHistory = (
  input: string,
  history: History,
  checkers: Readonly<Record<string, Checker>>,
  limits: RunningLimits,
  onViolation?: (soFar: VerdictRecord) => void,
): VerdictRecord => {
  const stoppedBy: Record<string, Reason | undefined> = {}
  const verdicts: Record<string, Verdict> = {}
  for (const [name, check] of Object.entries(checkers)) {
    limits.takeExceeded()
    const verdict = mapStrings(check(history, limits), maskSecrets)
    stoppedBy[name] = limits.takeExceeded()
    verdicts[name] = verdict
    if (verdict.valid === false)
      onViolation?.({ ...makeVerdictRecord(input, verdicts, stoppedBy), events: history.length })
  }
  const record = makeVerdictRecord(input, verdicts, stoppedBy)
  const judged = { ...record, events: history.length }
  // A history without a successful operation passes trivially, so its verdict becomes unknown.
  const why = record.valid === true ? explainNoSuccess(history) : undefined
  if (why === undefined) return judged
  return withReasons({ ...judged, valid: 'unknown' }, [{ code: 'vacuous', message: why }])
}

/** Combines the verdicts of checkers. @param stoppedBy the limit that stopped a checker, by its name */
export const makeVerdictRecord = (
  input: string,
  checkers: Readonly<Record<string, Verdict>>,
  stoppedBy: Readonly<Record<string, Reason | undefined>> = {},
): VerdictRecord => {
  const entries = Object.entries(checkers)
  const anomalies = entries.flatMap(([checker, verdict]): FoundAnomaly[] =>
    verdict.valid === false ? verdict.anomalies.map((anomaly) => ({ ...anomaly, checker })) : [],
  )
  const reasons = entries.flatMap(([checker, verdict]): Reason[] => {
    if (verdict.valid !== 'unknown') return []
    const code = stoppedBy[checker]?.code ?? verdict.code ?? 'undecided'
    return [{ code, message: verdict.reason, checker }]
  })
  return {
    version: 1,
    input,
    ...conclude(reasons, anomalies.length > 0),
    valid: combineValidity(entries.map(([, { valid }]) => valid)),
    anomalies,
    checkers: Object.fromEntries(
      entries.map(([name, { valid, stats }]) => [name, { valid, ...defined({ stats }) }]),
    ),
    notes: entries.flatMap(([, verdict]) => verdict.notes ?? []),
  }
}

/** Adds reasons from outside the check, such as an infrastructure failure. A violation remains a violation. */
export const withReasons = (verdict: VerdictRecord, reasons: readonly Reason[]): VerdictRecord => ({
  ...verdict,
  ...conclude([...reasons, ...verdict.reasons], verdict.valid === false),
})

export const withNotes = (verdict: VerdictRecord, notes: readonly string[]): VerdictRecord => ({
  ...verdict,
  notes: [...verdict.notes, ...notes],
})
