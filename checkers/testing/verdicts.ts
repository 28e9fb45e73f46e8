/** Test helpers for inspecting verdicts. */
import type { Verdict } from '../core/checker.ts'

/** The types of a verdict's anomalies, in reported order. */
export const typesOf = (verdict: Verdict): readonly string[] =>
  verdict.valid === false ? verdict.anomalies.map(({ type }) => type) : []

/** A verdict with the types of its anomalies, sorted, and the weakest levels that do not hold. */
export const summarizeVerdict = (verdict: Verdict) => ({
  verdict,
  types: typesOf(verdict).toSorted(),
  not: verdict.stats?.not,
})
