/** Creates verdict records from the results of checkers. */
import { type Verdict, worst } from '../../checkers/checker.ts'
import type { History } from '../../checkers/history/history.ts'
import { explainNoSuccess } from '../../checkers/stats.ts'
import type { FoundAnomaly, VerdictRecord } from '../../results/run.ts'

/** The record of a checked input. */
export const makeVerdictRecord = (
  input: string,
  checkers: Readonly<Record<string, Verdict>>,
  notes: readonly string[],
): VerdictRecord => {
  const entries = Object.entries(checkers)
  const valid = worst(entries.map(([, verdict]) => verdict.valid))
  const anomalies = entries.flatMap(([checker, verdict]): FoundAnomaly[] =>
    verdict.valid === false ? verdict.anomalies.map((anomaly) => ({ ...anomaly, checker })) : [],
  )
  const reasons = entries.flatMap(([, verdict]) =>
    verdict.valid === 'unknown' ? [verdict.reason] : [],
  )
  return {
    ...emptyRecord(input),
    valid,
    ...(reasons.length === 0 ? {} : { reason: reasons.join('; ') }),
    anomalies,
    checkers: Object.fromEntries(
      entries.map(([name, verdict]) => [
        name,
        {
          valid: verdict.valid,
          ...(verdict.valid === 'unknown' ? { reason: verdict.reason } : {}),
          ...(verdict.stats === undefined ? {} : { stats: verdict.stats }),
        },
      ]),
    ),
    outcome: valid === true ? 'valid' : valid === false ? 'violation' : 'unknown',
    notes: [...entries.flatMap(([, verdict]) => verdict.notes ?? []), ...notes],
  }
}

/** Changes valid to unknown if no operation succeeded, because then nothing was checked. Violations stand. */
export const withVacuity = (verdict: VerdictRecord, history: History): VerdictRecord => {
  const reason = verdict.valid === true ? explainNoSuccess(history) : undefined
  if (reason === undefined) return verdict
  return { ...verdict, valid: 'unknown', outcome: 'unknown', reason: `vacuous: ${reason}` }
}

/** Adds infrastructure problems to a verdict. A violation outranks a problem; a problem outranks all else. */
export const withProblems = (
  verdict: VerdictRecord,
  problems: readonly string[],
): VerdictRecord => ({
  ...verdict,
  outcome: verdict.valid !== false && problems.length > 0 ? 'environment' : verdict.outcome,
  problems,
})

/** The record of an input that could not be checked. */
export const recordUnjudged = (
  input: string,
  outcome: 'malformed' | 'unknown',
  reason: string,
): VerdictRecord => ({
  ...emptyRecord(input),
  reason,
  outcome,
  problems: outcome === 'malformed' ? [reason] : [],
})

const emptyRecord = (input: string): Omit<VerdictRecord, 'outcome'> => ({
  version: 1,
  input,
  valid: 'unknown',
  anomalies: [],
  checkers: {},
  problems: [],
  notes: [],
})
