/** Test helpers for inspecting verdicts. */
import type { Verdict } from '../core/checker.ts'

/** The types of a verdict's anomalies, in reported order. */
export const listAnomalyTypes = (verdict: Verdict): readonly string[] =>
  verdict.valid === false ? verdict.anomalies.map(({ type }) => type) : []

/**
 * Returns the verdict together with its sorted anomaly types and, as `not`, the weakest consistency levels that it
 * rules out.
 */
export const summarizeVerdict = (verdict: Verdict) => ({
  verdict,
  types: listAnomalyTypes(verdict).toSorted(),
  not: verdict.stats?.not,
})
