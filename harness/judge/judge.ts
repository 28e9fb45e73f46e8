/** Checks one run and writes its report, within limits of time and memory. */

import type { JudgeInput, ReportMode } from './input.ts'
import type { CheckLimits } from './limits.ts'
import { hasLoadedUserFiles } from './own-plug-ins.ts'
import { JudgePool, type ReportedVerdict, withReport } from './pool.ts'

/**
 * Checks one run and creates its report. A malformed input results in a verdict, not an exception.
 * @throws on a bug in a checker
 */
export const judgeRun = (input: JudgeInput, limits: CheckLimits, reportMode: ReportMode): Promise<ReportedVerdict> => {
  const judge = new RunJudge()
  return judge.judge(input, limits, reportMode).finally(() => judge.close())
}

type CheckerThread = Pick<JudgePool, 'judge' | 'close'>

const startCheckerThread = (limits: CheckLimits): CheckerThread => new JudgePool(limits, 'report', 1)

/**
 * Checks runs as `judgeRun` does, and keeps its thread for the next run. Starting a thread costs more than checking a
 * short run.
 */
export class RunJudge {
  private idle: { readonly pool: CheckerThread; readonly settings: string } | undefined

  constructor(
    private readonly startThread = startCheckerThread,
    private readonly hasUserFiles = hasLoadedUserFiles,
  ) {}

  async judge(input: JudgeInput, limits: CheckLimits, reportMode: ReportMode): Promise<ReportedVerdict> {
    // A thread learns the secrets that it must mask from its copy of the environment.
    const settings = JSON.stringify([limits, process.env])
    // A user's checker may keep state in its module, and a thread may load only the files that were known at its start.
    const isReusable = !this.hasUserFiles()
    if (!isReusable || this.idle?.settings !== settings) this.close()
    const pool = this.idle?.pool ?? this.startThread(limits)
    this.idle = undefined
    const judged = await pool.judge(input, limits.timeoutMs, reportMode).catch((error: unknown) => {
      pool.close()
      throw error
    })
    if (isReusable && this.idle === undefined) this.idle = { pool, settings }
    else pool.close()
    return withReport(judged)
  }

  /** Stops the idle thread. A later check starts a new one. */
  close(): void {
    this.idle?.pool.close()
    this.idle = undefined
  }
}
