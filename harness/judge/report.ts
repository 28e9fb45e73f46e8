/** Creates the reports of a verdict: `report.html` in the run's folder, and text for the console. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { History } from '../../checkers/core/history/history.ts'
import { backendTraits } from '../../results/contracts/backends.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import { omitUndefined } from '../../results/defined.ts'
import { formatReplayCommand } from '../../results/replay-command.ts'
import { buildReportInput } from '../../results/report/findings.ts'
import { headline } from '../../results/report/headline.ts'
import { MESSAGE_LOG, PASSING_LOG } from '../../results/report/message-lines.ts'
import { readMessageLogChunks } from '../../results/report/message-pieces.ts'
import { summarizeVerdict, type VerdictSummary } from '../../results/report/proof-context.ts'
import { type ConsoleReport, consoleReport } from '../../results/report/render/console.ts'
import { titleLines } from '../../results/report/render/lines.ts'
import { formatScreen, type Screen, screenReport } from '../../results/report/render/screen.ts'
import { countRunEvents, readRunEvents } from '../../results/report/run-events.ts'
import type { Evidence } from '../../results/report/story/story.ts'
import { files, StoreError, writeAtomically, writeVerdict } from '../../results/store.ts'
import { classifyError } from '../base/classify-error.ts'
import { inheritColours } from '../base/output-guard.ts'
import type { Activity } from './activity.ts'
import { findRun, type JudgeInput, type ReportMode } from './input.ts'
import { withReasons } from './record.ts'

/** The text report, and the verdict in one line. */
export interface ReportText extends VerdictSummary {
  readonly text: string
  /** The short form of a violation. */
  readonly screen?: Screen | undefined
}

/** The short form of a violation, and the long one of any other verdict. */
export const formatBriefly = ({ screen, text }: ReportText): string => (screen ? formatScreen(screen) : text)

const reportText = (report: ConsoleReport): ReportText => ({
  text: consoleReport(report),
  screen: screenReport(report),
  ...summarizeVerdict(report.run, report.verdict, report.history),
})

export interface ReportOptions {
  readonly reportMode: ReportMode
  /** Whether to write the verdict and the page into the run's folder. */
  readonly isStored: boolean
}

if (!isMainThread) inheritColours()

/**
 * Reports a verdict. For a run that was checked by its workload's checkers, updates `verdict.json` and the report page.
 * A history from another tool has no folder for them. A write error is added to the verdict's reasons.
 */
export const reportVerdict = async (
  { path, choice, withActivity, withoutPage, isHeadlineOnly }: JudgeInput,
  judged: VerdictRecord,
  history: History,
  { reportMode, isStored }: ReportOptions,
): Promise<{ verdict: VerdictRecord; report: ReportText; activity?: Activity }> => {
  const found = choice === undefined ? await findRun(path) : undefined
  if (found === undefined)
    return { verdict: judged, report: (isHeadlineOnly ? reportHeadline : reportForeignHistory)(judged, history) }
  const { folder, run } = found
  const needsPage = !withoutPage && (reportMode === 'report' || judged.outcome !== 'valid')
  let evidence: Evidence | undefined
  // A hunt or a CI job removes the history of a valid run, whose reports must still have these numbers.
  const mayLoseHistory = reportMode !== 'report' && judged.outcome === 'valid'
  let verdict: VerdictRecord = mayLoseHistory ? { ...judged, cluster: countRunEvents(readRunEvents(history)) } : judged
  let reportPath: string | undefined
  const { isSavedFinding } = await import('../../results/contracts/finding.ts')
  // Saved findings are not updated: they are under version control, and lack the logs that a report page needs.
  if (isStored && !isSavedFinding(folder))
    try {
      writeVerdict(folder, verdict)
      if (needsPage) {
        evidence = await readEvidence(folder, run, verdict, history)
        const reported = { folder, run, verdict }
        writeAtomically(folder, files.report, await renderPage(reported, history, evidence))
        await writeMarkdown({ ...reported, history, ...evidence })
        reportPath = join(folder, files.report)
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      verdict = withReasons(verdict, [classifyError(error)])
      evidence ??= {}
    }
  evidence ??= needsPage || withActivity ? await readEvidence(folder, run, verdict, history) : {}
  const report = reportText({ run, verdict, history, folder, reportPath, ...evidence })
  if (!withActivity) return { verdict, report }
  const { measureStoredRun } = await import('./stored-activity.ts')
  return {
    verdict,
    report,
    activity: measureStoredRun({ folder, run, verdict }, history, evidence),
  }
}

/** Reports on a history that does not belong to a run. */
export const reportForeignHistory = (verdict: VerdictRecord, history: History): ReportText =>
  reportText({ run: undefined, verdict, history, folder: verdict.input })

/** Only the first lines of that report. Those of a violation do not depend on the history. */
export const reportHeadline = (verdict: VerdictRecord, history: History = History.from([])): ReportText => {
  const findings = buildReportInput(undefined, verdict, history)
  return { text: titleLines(findings).join('\n'), says: headline(findings).sentence }
}

/** A run with its verdict. `run` is undefined if its record is damaged. */
interface Reported {
  readonly folder: string
  readonly run: RunRecord | undefined
  readonly verdict: VerdictRecord
}

/** Renders the report page of a run, including logs of its nodes. */
export const renderPage = async (
  { folder, run, verdict }: Reported,
  history: History,
  known?: Evidence,
): Promise<string> => {
  const { htmlReport } = await import('../../results/report/render/html.ts')
  if (run === undefined) return htmlReport({ run, verdict, history })
  const evidence = known ?? (await readEvidence(folder, run, verdict, history))
  const exact = backendTraits[run.backend].isInspectable && (await readReplays(folder))
  return htmlReport({ run, verdict, history, folder, ...evidence, ...exact })
}

const writeMarkdown = async (report: ConsoleReport & { readonly run: RunRecord }): Promise<void> => {
  // An earlier check of the run may have found a violation.
  if (report.verdict.anomalies.length === 0) return rmSync(join(report.folder, files.markdown), { force: true })
  const { markdownReport } = await import('../../results/report/render/markdown.ts')
  writeAtomically(report.folder, files.markdown, markdownReport(report))
}

const readReplays = async (folder: string) => {
  const { readBranches } = await import('../../results/read-run.ts')
  return {
    replayCommand: formatReplayCommand(folder),
    ...omitUndefined({ branches: readBranches(folder) }),
  }
}

/** Reads the nodes' messages, and their logs with priority for the lines around each proof. */
export const readEvidence = async (
  folder: string,
  run: RunRecord,
  verdict: VerdictRecord,
  history: History,
): Promise<Evidence> => {
  const { nodeLogs, findRelevantSpans } = await import('../../results/report/node-logs.ts')
  const logs = join(folder, files.logs)
  return {
    logs: nodeLogs(logs, run, findRelevantSpans(history, verdict)),
    messages: readMessageLogChunks(logs, MESSAGE_LOG),
    passing: readMessageLogChunks(logs, PASSING_LOG),
  }
}
