/**
 * A violation on one terminal screen: the broken rule, the few rows that cause it, the command that repeats it, and the
 * report. `console.ts` has the long form, for `--verbose` and for verdicts without a violation.
 */

import chalk from 'chalk'
import { isForFailure } from '../../../checkers/core/excuses.ts'
import { testsApplication } from '../../contracts/application.ts'
import { backendTraits } from '../../contracts/backends.ts'
import { listErrorReasons } from '../../contracts/outcome.ts'
import type { RunRecord } from '../../contracts/run.ts'
import { formatReplayCommand, shortenPath } from '../../replay-command.ts'
import { describeExcuses } from '../excuses.ts'
import { buildReportInput, describeSystem, hasFaultRecords, type ReportInput } from '../findings.ts'
import { collectVerdictNotes } from '../first-screen.ts'
import { listFindingSummaries } from '../headline.ts'
import { findRuleOf, listBrokenRules } from '../rules.ts'
import { withServers } from '../servers.ts'
import { buildStory } from '../story/story.ts'
import { joinBlocks } from '../terminal.ts'
import { pluralize, printableLine } from '../text.ts'
import { wrapHard } from '../wrap.ts'
import type { ConsoleReport } from './console.ts'
import {
  buildConsoleProof,
  contextLines,
  describeLevels,
  label,
  labelled,
  proofLines,
  statementLines,
  storyLines,
  titleLines,
  VALUE_COLUMNS,
} from './lines.ts'

export interface Screen {
  /** The headline, the broken rule and its cause. */
  readonly account: string
  /** The last lines of the output: how to repeat the run, and where its report is. */
  readonly ending: string
}

/** With the ending and a few facts of a hunt, this makes 40 lines. */
const ACCOUNT_LINES = 31
/** A story is told in at least this many lines, or not at all. */
const STORY_LINES_MIN = 8
/** The room that a long story leaves for notes. */
const NOTE_LINES = 2

/** Keeps the first lines, and says where the others are. */
const limitLines = (lines: readonly string[], max: number): readonly string[] =>
  lines.length <= max
    ? lines
    : [...lines.slice(0, max - 1), chalk.dim(`  and ${pluralize(lines.length - max + 1, 'more line')} with --verbose`)]

/** Wraps a text beside its label, and cuts it after a few lines. */
export const formatFact = (name: string, text: string | undefined, max = 1): readonly string[] => {
  if (text === undefined) return []
  const cut = (length: number): readonly string[] => {
    const lines = labelled(name, wrapHard(printableLine(text, length), VALUE_COLUMNS))
    return lines.length <= max || length < 20 ? lines : cut(length - 10)
  }
  return cut(max * VALUE_COLUMNS)
}

const describeRun = (run: RunRecord): string => {
  const { place, runsProcesses } = backendTraits[run.backend]
  const where = !runsProcesses ? ' in a simulation' : place ? ` ${place}` : ''
  const faults = run.faults.length === 0 ? '; no faults' : ''
  const workload = testsApplication(run) ? '' : `, workload ${run.workload}`
  return `${describeSystem(run)}${workload}, ${pluralize(run.nodes, 'node')}${where}, seed ${run.seed}${faults}`
}

const factLines = (findings: ReportInput): readonly string[] => {
  const { run, verdict } = findings
  // The paper that defines a rule is left to --verbose and the page.
  const rule = testsApplication(run) ? findRuleOf(verdict, verdict.anomalies[0])?.says : undefined
  const [, ...others] = new Set(verdict.anomalies.map(({ type }) => type))
  return [
    ...formatFact('tested', run && describeRun(run)),
    ...formatFact('broken', rule ?? listBrokenRules(verdict)[0], 2),
    ...formatFact('found', listFindingSummaries(findings)[0], 5),
    ...formatFact('also', others.join(', ') || undefined),
    ...formatFact('problem', listErrorReasons(verdict)[0]?.message, 2),
  ]
}

/** The cause in at most `room` lines. A cycle of transactions needs its table; otherwise the story has the proof. */
const causeLines = (report: ConsoleReport, findings: ReportInput, room: number): readonly string[] => {
  const { history } = report
  const proof = buildConsoleProof(findings, history)!
  const story = buildStory(findings, history, report, 2 * VALUE_COLUMNS)
  const statements = statementLines(history, proof)
  const { edges, reasoning } = proof.anomaly
  // The summary of an invariant says what is wrong without the steps of its proof.
  const needsTable = edges ?? statements[0] ?? (report.run?.claim.model === 'invariants' ? undefined : reasoning)
  if (story && !needsTable && story.rows.length + 2 <= room) return storyLines(story, room)
  const blocks = [
    proof.total === 0 ? [] : proofLines(proof),
    statements,
    contextLines(proof, hasFaultRecords(findings)),
  ]
  const lines = joinBlocks(blocks)
    .split('\n')
    .filter((line, at) => at > 0 || line !== '')
  const left = room - lines.length - 1
  const hasRoom = story && left >= Math.max(STORY_LINES_MIN, story.rows.length + 2)
  return hasRoom ? [...lines, '', ...storyLines(story, left)] : limitLines(lines, room)
}

const noteLines = (findings: ReportInput, max: number): readonly (readonly string[])[] => [
  ...describeExcuses(findings.verdict.excuses?.filter(isForFailure)).map((text) => formatFact('excused', text, max)),
  ...[...new Set(collectVerdictNotes(findings))].map((text) => formatFact('note', text, max)),
  formatFact('level', describeLevels(findings), max),
]

/** Undefined unless the verdict has an anomaly. */
export const screenReport = (given: ConsoleReport): Screen | undefined => {
  const report = withServers(given)
  const { run, verdict, history, folder, reportPath } = report
  if (verdict.anomalies.length === 0) return undefined
  const findings = buildReportInput(run, verdict, history)
  const head = [titleLines(findings), factLines(findings)]
  const notes = noteLines(findings, NOTE_LINES)
  const room = ACCOUNT_LINES - head.flat().length - head.length
  const cause = causeLines(report, findings, room - Math.min(NOTE_LINES, notes.flat().length))
  // Whatever fits joins the facts.
  const shown: string[] = []
  const longer = noteLines(findings, 2 * NOTE_LINES)
  for (const note of cause.length + longer.flat().length <= room ? longer : notes)
    if (cause.length + shown.length + note.length <= room) shown.push(...note)
  const isShort = run && run.command.length <= VALUE_COLUMNS
  const paths = {
    repeat: run && (isShort ? run.command : formatReplayCommand(folder)),
    report: reportPath && shortenPath(reportPath),
  }
  return {
    account: joinBlocks([head[0]!, [...head[1]!, ...shown], cause]),
    ending: Object.entries(paths)
      .flatMap(([name, text]) => (text === undefined ? [] : `${label(name)}${printableLine(text, 10_000)}`))
      .join('\n'),
  }
}

/** Puts the lines of a command between the account and the ending. */
export const formatScreen = ({ account, ending }: Screen, facts: readonly string[] = []): string =>
  joinBlocks([[account], [...facts, ending].filter((line) => line !== '')])
