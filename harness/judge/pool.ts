/** Checks inputs on worker threads, each within limits of time and memory. */

import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { History } from '../../checkers/core/history/history.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../results/contracts/unjudged.ts'
import { UsageError } from '../base/errors.ts'
import { type WorkerPool, workerPool } from '../base/worker-pool.ts'
import type { JudgeInput, ReportMode } from './input.ts'
import { type CheckLimits, outOfMemory, outOfTime } from './limits.ts'
import { withReasons } from './record.ts'
import type { ReportText } from './report.ts'
import type { JudgeAnswer, JudgeResult, JudgeStep, JudgeTask } from './worker.ts'

/** A worker is terminated when a check has taken this multiple of its time limit. */
const GRACE = 1.1

/** The time limit for the steps before and after the checkers (reading the history, reporting), ms. */
const LOAD_AND_REPORT_MS = 60_000

/** How often a worker's steps are read. Most checks end sooner, and so their steps never wake this thread. */
const POLL_MS = 20

export class JudgePool {
  private pool: WorkerPool<JudgeTask, JudgeAnswer> | undefined

  /** @param threads number of inputs to check in parallel */
  constructor(
    private readonly limits: CheckLimits,
    private readonly reportMode: ReportMode,
    private readonly threads: number,
  ) {}

  /**
   * Checks an input. Bad content gives a verdict, not an exception.
   * @param onHeadline may get the first lines of the report of a violation, while the rest is still being made
   * @throws UsageError for invalid options; an Error on a bug in a checker
   */
  async judge(
    input: JudgeInput,
    timeoutMs = this.limits.timeoutMs,
    reportMode = this.reportMode,
    onHeadline?: (text: string) => void,
  ): Promise<JudgeResult> {
    const limits = { ...this.limits, timeoutMs }
    const { memoryBytes } = limits
    this.pool ??= workerPool(new URL('./worker.js', import.meta.url), { threads: this.threads, memoryBytes })
    const { port1: steps, port2: port } = new MessageChannel()
    const expired = new AbortController()
    let verdict: VerdictRecord | undefined
    let hasLoaded = false
    let timer: NodeJS.Timeout | undefined
    const hear = (step: JudgeStep): void => {
      if ('verdict' in step) verdict = step.verdict
      hasLoaded ||= step.kind === 'loaded'
      if (step.kind === 'headline') onHeadline?.(step.text)
      if (step.kind === 'violation' || step.kind === 'headline') return
      clearTimeout(timer)
      const ms = step.kind === 'loaded' ? limits.timeoutMs * GRACE : LOAD_AND_REPORT_MS
      timer = setTimeout(() => expired.abort(), ms)
    }
    const hearAll = (): void => {
      for (let last = receiveMessageOnPort(steps); last; last = receiveMessageOnPort(steps)) hear(last.message)
    }
    const polling = setInterval(hearAll, POLL_MS)
    try {
      const task = { input, limits, reportMode, steps: port, withHeadline: onHeadline !== undefined }
      const answer = await this.pool.run(task, { transferList: [port], signal: expired.signal })
      if ('wrongOption' in answer) throw new UsageError(answer.wrongOption)
      return answer
    } catch (error) {
      const isOutOfMemory = (error as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY'
      if (!isOutOfMemory && !expired.signal.aborted) throw error
      // Read the worker's remaining messages: it may have sent the verdict before it hit a limit while writing the
      // report.
      hearAll()
      const reason = isOutOfMemory ? outOfMemory(limits) : outOfTime(limits)
      verdict ??= input.verdict ?? withReasons(makeUnjudgedVerdict(input.path, reason), input.reasons ?? [])
    } finally {
      clearInterval(polling)
      clearTimeout(timer)
      steps.close()
    }
    const needsReport = hasLoaded && !input.isGrowing && (reportMode !== 'verdict' || input.withHtml)
    // The report would have come from the terminated worker, so another one makes it.
    return needsReport ? this.judge({ ...input, verdict, wasStopped: true }, timeoutMs, reportMode) : { verdict }
  }

  /** Stops all threads. Pending checks never resolve. */
  close(): void {
    void this.pool?.destroy()
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

export type ReportedVerdict = JudgeResult & { readonly report: ReportText }

/**
 * Ensures that a result has a report. If the worker was terminated first, the report is made from the verdict alone,
 * without the history.
 */
export const withReport = async (judged: JudgeResult): Promise<ReportedVerdict> => {
  if (judged.report !== undefined) return { ...judged, report: judged.report }
  const { reportForeignHistory } = await import('./report.ts')
  return { ...judged, report: reportForeignHistory(judged.verdict, History.from([])) }
}
