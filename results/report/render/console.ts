/**
 * The long form of a verdict on the console: the headline, the proof, the faults around it, statistics, and the command
 * that repeats the run. Lines fit the terminal, or else 100 columns, and need no colour, so they read the same in a CI
 * log. Commands, paths and quoted logs may be longer, so that they can be copied.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { History } from '../../../checkers/core/history/history.ts'
import { testsApplication } from '../../contracts/application.ts'
import { backendTraits } from '../../contracts/backends.ts'
import { listErrorReasons } from '../../contracts/outcome.ts'
import type { JudgedRule } from '../../contracts/rules.ts'
import type { RunRecord, VerdictRecord } from '../../contracts/run.ts'
import { formatReplayCommand } from '../../replay-command.ts'
import { files } from '../../store.ts'
import { tally } from '../../tally.ts'
import { hasUserTestError, suggestNextSteps } from '../advice.ts'
import { groupErrors } from '../errors.ts'
import { describeExcuses } from '../excuses.ts'
import { buildReportInput, describeSystem, hasFaultRecords, neverStarted, type ReportInput } from '../findings.ts'
import { collectVerdictNotes } from '../first-screen.ts'
import { formatPromise, headline, listFindingSummaries } from '../headline.ts'
import { LATE_MEANS } from '../late.ts'
import { countLateAnswers, formatOutcomeRows, listPerformanceFigures, outcomeTableHeaders } from '../measure.ts'
import { MESSAGE_LOG } from '../message-lines.ts'
import { listBrokenRules, listRuleTexts, ruleLabels } from '../rules.ts'
import { countLeaderChanges, type FaultView } from '../run-events.ts'
import { withServers } from '../servers.ts'
import { buildStory, type Evidence } from '../story/story.ts'
import { joinBlocks, textTable } from '../terminal.ts'
import { formatCount, formatDuration, formatRate, keepFirstLines, pluralize, printableLine } from '../text.ts'
import { wrap } from '../wrap.ts'
import {
  buildConsoleProof,
  contextLines,
  describeLevels,
  indented,
  label,
  labelled,
  proofLines,
  statementLines,
  storyLines,
  titleLines,
  VALUE_COLUMNS,
  WIDTH,
} from './lines.ts'

export interface ConsoleReport extends Evidence {
  /** Absent for a history from another tool. */
  readonly run?: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly history: History
  /** The run's folder, or the history file that was checked. */
  readonly folder: string
  readonly reportPath?: string | undefined
}

const NOTES_MAX = 10
const ERRORS_MAX = 4
const STORY_WIDTH = 200
const QUOTED_MAX = 60
/** Log lines often end with the cause, so quoted lines may be wider than the report. */
const QUOTED_WIDTH = 240

/** The report as text, without a newline at its end. Colours follow chalk's level, hence NO_COLOR. */
export const consoleReport = (given: ConsoleReport): string => {
  const report = withServers(given)
  const { run, verdict, history, folder, reportPath } = report
  const findings = buildReportInput(run, verdict, history)
  const { sentence } = headline(findings)
  const [anomaly] = verdict.anomalies
  const shownProof = buildConsoleProof(findings, history)
  const story = buildStory(findings, history, report, STORY_WIDTH)
  const findFile = (...path: readonly string[]): string | undefined =>
    anomaly && existsSync(join(folder, ...path)) ? join(folder, ...path) : undefined
  const last = run && backendTraits[run.backend].isInspectable ? shownProof?.operations.at(-1) : undefined
  const inside = last && `${formatReplayCommand(folder)} --stop-at event:${last.index}`
  const paths = {
    repeat: run?.command,
    inside,
    run: folder,
    messages: findFile(files.logs, MESSAGE_LOG),
    markdown: reportPath && findFile(files.markdown),
    report: reportPath,
  }
  return joinBlocks([
    titleLines(findings),
    quotedLogLines(verdict),
    summaryLines(findings, folder),
    shownProof === undefined || shownProof.total === 0 ? [] : proofLines(shownProof),
    shownProof === undefined ? [] : statementLines(history, shownProof),
    shownProof === undefined ? [] : contextLines(shownProof, hasFaultRecords(findings)),
    story === undefined ? [] : storyLines(story),
    neverStarted(findings) ? [] : numberLines(findings, history),
    errorLines(history),
    [
      // Skip the problem that the headline already shows.
      ...labelled(
        'problem',
        listErrorReasons(verdict)
          .filter(({ message }) => printableLine(message) !== sentence)
          .map(({ message }) => printableLine(message, 1000)),
      ),
      ...labelled('note', noteTexts(findings)),
    ],
    Object.entries(paths).flatMap(([name, text]) =>
      text === undefined ? [] : [`${label(name)}${printableLine(text, 10_000)}`],
    ),
  ])
}

const quotedLogLines = ({ reasons }: VerdictRecord): readonly string[] =>
  keepFirstLines(
    reasons.flatMap(({ log = [] }) => log),
    QUOTED_MAX,
    'line',
  ).map((text) => `  ${printableLine(text, QUOTED_WIDTH)}`)

const summaryLines = (findings: ReportInput, folder: string): readonly string[] => {
  const { run, verdict } = findings
  const levels = describeLevels(findings)
  const promised = formatPromise(findings)
  const listRules = (status: JudgedRule['status'], texts = listRuleTexts(verdict.rules, status)): readonly string[] =>
    texts.flatMap((text, nth) =>
      // A hanging indent shows where each rule begins.
      wrap(text, VALUE_COLUMNS - 2).map(
        (part, line) => label(nth + line === 0 ? ruleLabels[status] : '') + (line === 0 ? '' : '  ') + part,
      ),
    )
  return [
    ...labelled('tested', run === undefined ? [] : [describeRun(run)]),
    ...labelled('promised', promised === undefined ? [] : [promised]),
    ...listRules('broken', listBrokenRules(verdict)),
    ...labelled('found', listFindingSummaries(findings)),
    // A proof, or a mistake in the test, matters more than the rules that held.
    ...(verdict.valid === false || neverStarted(findings) || hasUserTestError(findings)
      ? []
      : [...listRules('held'), ...listRules('not-tested')]),
    ...labelled('excused', describeExcuses(verdict.excuses)),
    ...labelled('level', levels === undefined ? [] : [levels]),
    ...labelled('next', suggestNextSteps(findings, folder)),
  ]
}

const describeRun = (run: RunRecord): string => {
  const { workload, faults, nodes, seed, startedAt } = run
  const what = describeSystem(run) + (testsApplication(run) ? '' : ` with the ${printableLine(workload, 60)} workload`)
  const broken = faults.length === 0 ? 'no faults' : `faults: ${printableLine(faults.join(', '), 200)}`
  const { place } = backendTraits[run.backend]
  const begun = printableLine(startedAt.replace('T', ' ').replace(/(\.\d+)?Z$/, ' UTC'), 40)
  return `${what}, ${pluralize(nodes, 'node')}${place ? ` ${place}` : ''}, seed ${seed}, begun ${begun}; ${broken}`
}

const numberLines = (findings: ReportInput, history: History): readonly string[] => {
  const { run, measures, events, verdict, faultCounts, cluster } = findings
  const { faults } = events
  const { recoveryMs, leaderChanges = 0 } = cluster ?? {}
  const { installed = 0, planned = 0 } = faultCounts ?? {}
  const isKnown = faultCounts !== undefined
  const names = countNames(faults.filter((fault) => fault.installed && !fault.isCommand))
  const commands = faults.filter(({ isCommand }) => isCommand)
  const accepted = commands.filter(({ hasEffect }) => hasEffect)
  const facts = [
    ...(measures.okPerSecond === 0 && !isKnown ? [] : [`${formatRate(measures.okPerSecond)} ok operations a second`]),
    ...(planned > 0
      ? [`${formatCount(installed)} of ${pluralize(planned, 'fault')} installed${names}`]
      : isKnown
        ? ['no faults']
        : []),
    ...(commands.length > 0
      ? [`${formatCount(accepted.length)} of ${pluralize(commands.length, 'command')} accepted${countNames(accepted)}`]
      : []),
    ...(isKnown && cluster && (!testsApplication(run) || leaderChanges > 0) ? [countLeaderChanges(cluster)] : []),
    ...(recoveryMs === undefined || planned === 0
      ? []
      : [`recovered ${formatDuration(recoveryMs)} after the last heal`]),
  ]
  const rows = formatOutcomeRows(measures)
  return [
    ...(rows.length === 0 ? [] : textTable(outcomeTableHeaders, rows, { width: WIDTH })),
    ...(facts.length === 0 ? [] : indented(facts.join(', '), 2)),
    ...availabilityTexts(findings, history).flatMap((text) => indented(text, 2)),
    ...listPerformanceFigures(verdict).flatMap(({ name, text }) => indented(`${name}: ${text}`, 2)),
  ]
}

/** Formats how often each kind of fault occurred, for example ` (kill 2, pause)`. */
const countNames = (faults: readonly FaultView[]): string => {
  const counts = tally(faults.map(({ name }) => name.replace(/ #\d+$/, '')))
  const texts = [...counts].map(([name, times]) => (times === 1 ? name : `${name} ${times}`))
  return texts.length === 0 ? '' : ` (${texts.join(', ')})`
}

const errorLines = (history: History): readonly string[] => {
  const groups = groupErrors(history)
  if (groups.length === 0) return []
  const rows = groups
    .slice(0, ERRORS_MAX)
    .map(({ f, outcome, error, count: times }) => [f, outcome, formatCount(times), error])
  const more = groups.length - rows.length
  return [
    ...textTable(['f', 'outcome', 'times', 'error'], rows, { width: WIDTH, whole: 3 }),
    ...(more > 0 ? [`  and ${pluralize(more, 'more kind', 'more kinds')} of errors`] : []),
  ]
}

/** The share of operations that were answered, and the longest gap, before, during and after the faults. */
const availabilityTexts = ({ verdict, measures }: ReportInput, history: History): readonly string[] => {
  const stats = verdict.checkers.availability?.stats ?? {}
  const hadFaults = ['during', 'after'].some((period) => stats[`answered.${period}`] !== undefined)
  const parts = Object.entries(periods).flatMap(([period, description]) => {
    const [ratio, gapMs] = [stats[`answered.${period}`], stats[`gapMs.${period}`]]
    if (typeof ratio !== 'number') return []
    const percent = `${Math.floor(ratio * 1000) / 10} %${hadFaults ? ` ${description}` : ''}`
    return [typeof gapMs === 'number' ? `${percent} (longest gap ${formatDuration(gapMs)})` : percent]
  })
  if (parts.length === 0) return []
  const late = countLateAnswers(history, measures)
  return [`answered ${parts.join(', ')}`, ...(late > 0 ? [`${pluralize(late, 'late answer')}: ${LATE_MEANS}`] : [])]
}

const periods: Readonly<Record<string, string>> = {
  before: 'before the first fault',
  during: 'while faults were in place',
  after: 'after them',
}

const noteTexts = (findings: ReportInput): readonly string[] => {
  const { run, verdict } = findings
  const notes = collectVerdictNotes(findings).map((text) => printableLine(text, 1000))
  if (run?.expect !== undefined) {
    const { expect } = run
    const wanted = expect === '' ? 'a violation' : `the violation ${printableLine(expect, 60)}`
    const isFound = verdict.anomalies.some(({ type }) => expect === '' || type === expect)
    notes.unshift(`expected ${wanted}: ${isFound ? 'found' : 'not found'}`)
  }
  // Put the note about the kind of cluster first, so that nobody mistakes a simulation for the real system.
  const cluster = run?.environment.cluster
  if (cluster !== undefined) notes.unshift(`the cluster was ${printableLine(cluster, 60)}`)
  return keepFirstLines(notes, NOTES_MAX, 'note')
}
