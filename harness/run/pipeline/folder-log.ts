/** The log of a run in a folder of the store. A thread judges it, within limits of time and memory. */
import { appendFileSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { hasExcusedFailure } from '../../../checkers/core/excuses.ts'
import type { History, HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../../results/contracts/run.ts'
import { PASSING_LOG } from '../../../results/report/message-lines.ts'
import {
  createRunFolder,
  EXECUTED_FILE,
  files,
  HistoryLog,
  writeAtomically,
  writeRun,
  writeVerdict,
} from '../../../results/store.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { sanitizeText } from '../../base/foreign-text.ts'
import { markRunAsLive } from '../../base/heartbeat.ts'
import type { EventLog } from '../../base/recorder.ts'
import { type JudgeInput, loadHistory, type ReportMode } from '../../judge/input.ts'
import type { RunJudge } from '../../judge/judge.ts'
import { withNotes } from '../../judge/record.ts'
import { maskFiles, sanitizeLogs, withSanitizedEvents } from '../clean-records.ts'
import type { StopContext } from '../stop-on-violation.ts'
import type { EndedRun, Judged, RunLog } from './log.ts'

export interface FolderOptions extends Pick<StopContext, 'limits' | 'progress'> {
  /** Folder of all runs. */
  readonly store: string
  readonly judge: RunJudge
  readonly reportMode: ReportMode
  readonly withActivity: boolean
  /** Whether the run is judged while it is in progress, and ends at its first violation. */
  readonly stopsOnViolation: boolean
  readonly passingLog: string | undefined
  /** Set if the folder is removed right after the run. */
  readonly isTemporary?: boolean
}

export class FolderLog implements RunLog, Disposable {
  folder = ''
  private input!: JudgeInput
  private readonly resources = new DisposableStack()
  /** Before the cluster is ready, there is nothing to check. */
  private wasReady = false
  /** Returns the verdict from during the run, if it is worth more than that of the whole history. */
  private rescue: ((whole: VerdictRecord) => VerdictRecord | undefined) | undefined
  /** Is set until the nodes' traffic has been decoded. */
  private decodeTraffic: (() => Promise<void>) | undefined

  constructor(private readonly options: FolderOptions) {}

  open(run: RunRecord): EventLog {
    this.folder = createRunFolder(this.options.store, run.id)
    this.resources.use(markRunAsLive(this.folder))
    writeRun(this.folder, run)
    const log = withSanitizedEvents(new HistoryLog(join(this.folder, files.history)))
    this.input = { path: this.folder, trueValues: log.trueValues }
    return log
  }

  update(run: RunRecord): void {
    this.wasReady = true
    writeRun(this.folder, run)
  }

  async watch(stop: StopContext['stop']): Promise<() => Promise<void>> {
    const stopping = this.options.stopsOnViolation ? await import('../stop-on-violation.ts') : undefined
    const end = stopping?.watchForViolation({ ...this.options, input: this.input, stop })
    return async () => {
      const early = await end?.()
      this.rescue = early && ((whole) => stopping?.fallBackToEarlyVerdict(whole, early))
    }
  }

  async save({ executed, savers: { saveLogs, saveTraffic }, attempt }: EndedRun): Promise<void> {
    const logs = join(this.folder, files.logs)
    const write = (folder: string, name: string, text: string): Promise<void> =>
      attempt(`writing ${name}`, () => writeAtomically(folder, name, text))
    const saveMasked = async (step: string, save: typeof saveLogs): Promise<void> => {
      await attempt(step, () => save?.(logs))
      await attempt('masking secrets in the logs', () => sanitizeLogs(logs))
    }
    await write(this.folder, EXECUTED_FILE, `${JSON.stringify(executed, null, 2)}\n`)
    if (this.wasReady) this.options.progress.printLine('checking the history')
    await saveMasked('saving the logs', saveLogs)
    if (this.options.passingLog !== undefined) await write(logs, PASSING_LOG, this.options.passingLog)
    this.decodeTraffic = saveTraffic && (() => saveMasked('decoding the traffic', saveTraffic))
  }

  async readHistory(): Promise<History> {
    return (await loadHistory({ path: this.folder })).history
  }

  append(events: readonly HistoryEvent[]): void {
    appendFileSync(join(this.folder, files.history), events.map((event) => `${JSON.stringify(event)}\n`).join(''))
  }

  async judge(reasons: readonly Reason[]): Promise<Judged> {
    const { decodeTraffic } = this
    this.decodeTraffic = undefined
    const whole = await this.check({ reasons, withoutPage: decodeTraffic !== undefined })
    const rescued = this.rescue?.(whole.verdict)
    // The system under test decides what the decoders read, so the verdict is saved before they run.
    await decodeTraffic?.()
    return rescued || decodeTraffic ? this.restate(whole, rescued ?? whole.verdict) : whole
  }

  async keepFiles(judged: Judged, copy: (folder: string) => Promise<readonly string[]>): Promise<Judged> {
    const { verdict } = judged
    if (this.options.isTemporary || (verdict.outcome === 'valid' && !hasExcusedFailure(verdict))) return judged
    const folder = join(this.folder, files.nodeFiles)
    const notes = await copy(folder).finally(() => existsSync(folder) && maskFiles(folder))
    return this.restate(judged, withNotes(verdict, notes.map(sanitizeText)))
  }

  restate(_: Judged, verdict: VerdictRecord): Promise<Judged> {
    return this.check({ verdict })
  }

  /**
   * Completes the folder. Errors are ignored, because the next run will report a full disk.
   * @param isBrief whether a valid run keeps only its record, its verdict and the text of its report
   */
  keep({ verdict, report }: Judged, isBrief: boolean): void {
    const { folder } = this
    // A checker thread that exceeded its limits has not written a verdict.
    if (!existsSync(join(folder, files.verdict))) collectErrorMessages(() => writeVerdict(folder, verdict))
    if (!isBrief) return
    collectErrorMessages(() => writeAtomically(folder, files.summary, `${stripVTControlCharacters(report!.text)}\n`))
    if (verdict.outcome !== 'valid' || hasExcusedFailure(verdict)) return
    for (const name of [files.history, files.report, files.markdown, files.logs, files.nodeFiles])
      rmSync(join(folder, name), { recursive: true, force: true })
  }

  [Symbol.dispose](): void {
    this.resources.dispose()
  }

  private check(input: Omit<JudgeInput, 'path'>): Promise<Judged> {
    const { judge, limits, reportMode, withActivity } = this.options
    return judge.judge({ ...input, ...this.input, withActivity }, limits, reportMode)
  }
}
