/** Test helpers for inspecting verdicts. */
import type { Anomaly, Verdict } from '../core/checker.ts'

/** The anomalies of a verdict, or none if it is not a violation. */
export const listAnomalies = (verdict: Verdict): readonly Anomaly[] =>
  verdict.valid === false ? verdict.anomalies : []

/** The anomalies of a violation. @throws if the verdict is not a violation */
export const requireAnomalies = (verdict: Verdict): readonly [Anomaly, ...Anomaly[]] => {
  if (verdict.valid !== false) throw new Error(`expected a violation, but the verdict is ${verdict.valid}`)
  return verdict.anomalies
}

/** The types of a verdict's anomalies, in reported order. */
export const listAnomalyTypes = (verdict: Verdict): readonly string[] => listAnomalies(verdict).map(({ type }) => type)

/**
 * Returns the verdict together with its sorted anomaly types and, as `not`, the weakest consistency levels that it
 * rules out.
 */
export const summarizeVerdict = (verdict: Verdict) => ({
  verdict,
  types: listAnomalyTypes(verdict).toSorted(),
  not: verdict.stats?.not,
})
