/** A run that violates its model, with the data that the minimizer needs to vary it. */
import type { FoundAnomaly, RunRecord } from '../../../results/contracts/run.ts'
import type { ExecutedSchedule } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { RecordedCall } from '../../judge/activity.ts'

export interface Violation {
  readonly run: RunRecord
  readonly anomaly: FoundAnomaly
  /** All calls of the main phase, so that they can be repeated. The workload generates the final reads itself. */
  readonly calls: readonly RecordedCall[]
  readonly executed: ExecutedSchedule
  /** The times of `executed` without its rounding. */
  readonly episodeTimes?: NonNullable<RunResult['activity']>['episodeTimes']
  readonly result: RunResult
}

/**
 * The violation in the result of a search job, if any.
 * @param type the anomaly to look for; absent: the first one
 */
export const findViolation = (result: RunResult, type?: string): Violation | undefined => {
  const { run, verdict, activity, executed } = result
  const anomaly = verdict.anomalies.find((one) => one.type === (type ?? one.type))
  if (!anomaly || !run || !activity || !executed) return undefined
  return { run, anomaly, calls: activity.calls, executed, episodeTimes: activity.episodeTimes, result }
}

/** The time of an anomaly that no call proves, such as a crash; s from the start of the main phase. */
export const findCrashTime = ({ anomaly: { time, ops }, result }: Violation): number | undefined =>
  time === undefined || ops.length > 0 ? undefined : (time - (result.activity?.mainStartNs ?? 0)) / 1e9

/** The same run with only some of its anomalies. */
export const keepAnomalies = (violation: Violation, anomalies: readonly FoundAnomaly[]): Violation => ({
  ...violation,
  anomaly: anomalies[0]!,
  result: { ...violation.result, verdict: { ...violation.result.verdict, anomalies } },
})
