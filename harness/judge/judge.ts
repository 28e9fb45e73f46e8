/** Checks one run and writes its report, within limits of time and memory. */

import { History } from '../../checkers/core/history/history.ts'
import type { JudgeInput, ReportMode } from './input.ts'
import type { CheckLimits } from './limits.ts'
import { JudgePool } from './pool.ts'
import type { ReportText } from './report.ts'
import type { JudgeResult } from './worker.ts'

export type ReportedVerdict = JudgeResult & { readonly report: ReportText }

/**
 * Checks one run and creates its report. A malformed input results in a verdict, not an exception.
 * @throws on a bug in a checker
 */
export const judgeRun = async (
  input: JudgeInput,
  limits: CheckLimits,
  reportMode: ReportMode,
): Promise<ReportedVerdict> => {
  const pool = new JudgePool(limits, reportMode, 1)
  try {
    return await withReport(await pool.judge(input))
  } finally {
    pool.close()
  }
}

/**
 * Ensures that a result has a report. If the worker was terminated first, the report is made from the verdict alone, without
 * the history.
 */
export const withReport = async (judged: JudgeResult): Promise<ReportedVerdict> => {
  if (judged.report !== undefined) return { ...judged, report: judged.report }
  const { reportForeignHistory } = await import('./report.ts')
  return { ...judged, report: reportForeignHistory(judged.verdict, History.from([])) }
}
