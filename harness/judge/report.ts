/** Creates the reports of a verdict: `report.html` in the run's folder, and text for the console. */

import { join } from 'node:path'
import type { History } from '../../checkers/core/history/history.ts'
import { readExpectedAssertions } from '../../results/assertions.ts'
import { backendTraits } from '../../results/backends.ts'
import { defined } from '../../results/defined.ts'
import { formatReplayCommand } from '../../results/replay-command.ts'
import { consoleReport } from '../../results/report/console.ts'
import type { NodeLog } from '../../results/report/log-excerpt.ts'
import { readMessagePieces } from '../../results/report/message-pieces.ts'
import { summarizeVerdict, type VerdictSummary } from '../../results/report/proof-context.ts'
import type { RunRecord, VerdictRecord } from '../../results/run.ts'
import { files, StoreError, writeAtomically, writeVerdict } from '../../results/store.ts'
import { classifyError } from '../base/classify-error.ts'
import { type Activity, measureActivity } from './activity.ts'
import { findRun, type JudgeInput, type ReportMode } from './input.ts'
import { measureReactions } from './reactions.ts'
import { withReasons } from './record.ts'
import { listSituations } from './situations.ts'

/** The text report, and the verdict in one line. */
export interface ReportText extends VerdictSummary {
  readonly text: string
}

export interface ReportOptions {
  readonly reportMode: ReportMode
  /** Whether to write the verdict and the page into the run's folder. */
  readonly isStored: boolean
}

/**
 * Reports a verdict. For a run that was checked by its workload's checkers, updates `verdict.json` and the report page. A
 * history from another tool has no folder for them. A write error is added to the verdict's reasons.
 */
export const reportVerdict = async (
  { path, choice, withActivity }: JudgeInput,
  judged: VerdictRecord,
  history: History,
  { reportMode, isStored }: ReportOptions,
): Promise<{ verdict: VerdictRecord; report: ReportText; activity?: Activity }> => {
  const found = choice === undefined ? await findRun(path) : undefined
  if (found === undefined) return { verdict: judged, report: reportForeignHistory(judged, history) }
  const { folder, run } = found
  const needsPage = reportMode === 'report' || judged.outcome !== 'valid'
  let verdict = judged
  let reportPath: string | undefined
  const { isSavedFinding } = await import('../../results/finding.ts')
  // Saved findings are not updated: they are under version control, and lack the logs that a report page needs.
  if (isStored && !isSavedFinding(folder))
    try {
      writeVerdict(folder, verdict)
      if (needsPage) {
        writeAtomically(folder, files.report, await renderPage({ folder, run, verdict }, history))
        reportPath = join(folder, files.report)
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      verdict = withReasons(verdict, [classifyError(error)])
    }
  const logs = needsPage || withActivity ? await readLogs(folder, run, verdict, history) : []
  const text = consoleReport({ run, verdict, history, folder, logs, reportPath })
  const report = { text, ...summarizeVerdict(run, verdict, history) }
  if (!withActivity) return { verdict, report }
  const lines = logs.flatMap((log) => log.lines)
  const assertions = readExpectedAssertions(join(folder, files.logs))
  const situations = listSituations(history, lines, assertions)
  const activity = measureActivity({ run, verdict, assertions }, history, situations)
  return { verdict, report, activity: { ...activity, reactions: measureReactions(history, lines) } }
}

/** Reports on a history that does not belong to a run. */
export const reportForeignHistory = (verdict: VerdictRecord, history: History): ReportText => ({
  text: consoleReport({ run: undefined, verdict, history, folder: verdict.input }),
  ...summarizeVerdict(undefined, verdict, history),
})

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
): Promise<string> => {
  const { htmlReport } = await import('../../results/report/html.ts')
  if (run === undefined) return htmlReport({ run, verdict, history })
  const logs = await readLogs(folder, run, verdict, history)
  const messages = readMessagePieces(join(folder, files.logs))
  const exact = backendTraits[run.backend].isInspectable && (await readReplays(folder))
  return htmlReport({ run, verdict, history, logs, messages, ...exact })
}

const readReplays = async (folder: string) => {
  const { readBranches } = await import('../../results/read-run.ts')
  return {
    replayCommand: formatReplayCommand(folder),
    ...defined({ branches: readBranches(folder) }),
  }
}

/** Reads the nodes' logs, giving priority to the lines around each proof. */
export const readLogs = async (
  folder: string,
  run: RunRecord,
  verdict: VerdictRecord,
  history: History,
): Promise<readonly NodeLog[]> => {
  const { nodeLogs, findRelevantSpans } = await import('../../results/report/node-logs.ts')
  return nodeLogs(join(folder, files.logs), run, findRelevantSpans(history, verdict))
}
