/**
 * Prints the verdict on the console: the headline, the proof, the faults around it, statistics, and the command that
 * repeats the run. Lines fit the terminal, or else 100 columns, and need no colour, so they read the same in a CI log.
 * Commands, paths and quoted logs may be longer, so that they can be copied.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import chalk from 'chalk'
import type { History } from '../../../checkers/core/history/history.ts'
import { backendTraits } from '../../backends.ts'
import { listErrorReasons } from '../../outcome.ts'
import { formatReplayCommand } from '../../replay-command.ts'
import type { JudgedRule } from '../../rules.ts'
import type { RunRecord, VerdictRecord } from '../../run.ts'
import { files } from '../../store.ts'
import { tally } from '../../tally.ts'
import { hasUserTestError, suggestNextSteps } from '../advice.ts'
import { groupErrors } from '../errors.ts'
import { buildReportInput, describeSystem, hasFaultRecords, neverStarted, type ReportInput } from '../findings.ts'
import { collectVerdictNotes, summarizeLevels } from '../first-screen.ts'
import { findMarkedOperation } from '../graph.ts'
import { formatPromise, headline, listFindingSummaries, type Tone } from '../headline.ts'
import { formatOutcomeRows, listPerformanceFigures, outcomeTableHeaders } from '../measure.ts'
import { MESSAGE_LOG } from '../message-lines.ts'
import { buildProof, formatOperationCells, operationHeaders, type Proof } from '../proof.ts'
import { describeProofContext } from '../proof-context.ts'
import { listBrokenRules, listRuleTexts, ruleLabels } from '../rules.ts'
import { countLeaderChanges, type FaultView } from '../run-events.ts'
import { listSentStatements } from '../statements.ts'
import { buildStory, type Evidence, type Story } from '../story/story.ts'
import { describeRow, describeStory } from '../story/story-text.ts'
import { findOutputWidth, joinBlocks, textTable, wrap, wrapHard } from '../terminal.ts'
import { countLeadingSpaces, formatCount, formatDuration, formatSeconds, pluralize, printableLine } from '../text.ts'

export interface ConsoleReport extends Evidence {
  /** Absent for a history from another tool. */
  readonly run?: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly history: History
  /** The run's folder, or the history file that was checked. */
  readonly folder: string
  readonly reportPath?: string | undefined
}

const WIDTH = findOutputWidth()
const LABEL_WIDTH = 11
const PROOF_ROWS = 8
const VALUE_WIDTH = 34
const REASONING_MAX = 40
const FAULTS_MAX = 4
const NOTES_MAX = 10
const ERRORS_MAX = 4
const STORY = { limit: 40, width: 120 }
const QUOTED_MAX = 60
/** Log lines often end with the cause, so quoted lines may be wider than the report. */
const QUOTED_WIDTH = 240

/** The report as text, without a newline at its end. Colours follow chalk's level, hence NO_COLOR. */
export const consoleReport = (report: ConsoleReport): string => {
  const { run, verdict, history, folder, reportPath } = report
  const findings = buildReportInput(run, verdict, history)
  const { sentence } = headline(findings)
  const [anomaly] = verdict.anomalies
  const stuck = verdict.witness?.valid === false ? verdict.witness.partial.stuck : undefined
  const bounds = { limit: PROOF_ROWS, width: VALUE_WIDTH, stuck }
  const shownProof = anomaly && buildProof(history, anomaly, findings.events, bounds)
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
    summaryLines(findings),
    shownProof === undefined || shownProof.total === 0 ? [] : proofLines(shownProof),
    shownProof === undefined ? [] : statementLines(history, shownProof),
    shownProof === undefined ? [] : contextLines(shownProof, hasFaultRecords(findings)),
    storyLines(buildStory(findings, history, report, STORY)),
    neverStarted(findings) ? [] : numberLines(findings),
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

const tones: Readonly<Record<Tone, (text: string) => string>> = {
  good: chalk.bold.green,
  bad: chalk.bold.red,
  unsure: chalk.bold.yellow,
  broken: chalk.bold.magenta,
}

const titleLines = (findings: ReportInput): readonly string[] => {
  const { word, tone, sentence } = headline(findings)
  const indent = word.length + 2
  return wrap(sentence, WIDTH - indent).map((text, at) =>
    at === 0 ? `${tones[tone](word)}  ${chalk.bold(text)}` : ' '.repeat(indent) + chalk.bold(text),
  )
}

const quotedLogLines = ({ reasons }: VerdictRecord): readonly string[] =>
  reasons
    .flatMap(({ log = [] }) => log)
    .slice(0, QUOTED_MAX)
    .map((text) => `  ${printableLine(text, QUOTED_WIDTH)}`)

const label = (text: string): string => chalk.dim(text.padEnd(LABEL_WIDTH))

/** Wraps the texts in a column to the right of one label. */
const labelled = (name: string, texts: readonly string[]): readonly string[] =>
  texts.flatMap((text) => wrap(text, WIDTH - LABEL_WIDTH)).map((part, at) => label(at === 0 ? name : '') + part)

const summaryLines = (findings: ReportInput): readonly string[] => {
  const { run, verdict } = findings
  const { kept, broken, open } = verdict.valid === false ? summarizeLevels(findings) : {}
  const isPlaced = kept !== undefined && broken !== undefined
  const promised = formatPromise(findings)
  const listRules = (status: JudgedRule['status'], texts = listRuleTexts(verdict.rules, status)): readonly string[] =>
    texts.flatMap((text, nth) =>
      // A hanging indent shows where each rule begins.
      wrap(text, WIDTH - LABEL_WIDTH - 2).map(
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
    ...labelled('level', isPlaced ? [`keeps ${kept}; breaks ${broken}${open === undefined ? '' : `; ${open}`}`] : []),
    ...labelled('next', suggestNextSteps(findings)),
  ]
}

const describeRun = (run: RunRecord): string => {
  const { workload, faults, nodes, seed, startedAt } = run
  const what = `${describeSystem(run)} with the ${printableLine(workload, 60)} workload`
  const broken = faults.length === 0 ? 'no faults' : `faults: ${printableLine(faults.join(', '), 200)}`
  const { place } = backendTraits[run.backend]
  const begun = printableLine(startedAt.replace('T', ' ').replace(/(\.\d+)?Z$/, ' UTC'), 40)
  return `${what}, ${pluralize(nodes, 'node')}${place ? ` ${place}` : ''}, seed ${seed}, begun ${begun}; ${broken}`
}

const proofLines = (found: Proof): readonly string[] => {
  const { anomaly, operations, total, digits, hasRealTime } = found
  const some = total > operations.length ? `${operations.length} of the ${formatCount(total)}` : 'the'
  const by = `${printableLine(anomaly.type, 60)}, found by ${printableLine(anomaly.checker, 60)}`
  // The table shows the index if no time identifies an operation, or if the steps of a cycle may refer to it.
  const hasNumbers = !hasRealTime || !operations[0]?.isTimed || anomaly.edges !== undefined
  const row = (number: string, cells: readonly string[]): readonly string[] => [
    ...(hasNumbers ? [number] : []),
    ...(hasRealTime ? cells : cells.slice(1, -1)),
  ]
  const wrong = findMarkedOperation(found)
  const rows = operations.map((one) => [
    ...row(String(one.index), formatOperationCells(one, digits)),
    one.index === wrong ? '← wrong' : '',
  ])
  return [
    ...wrap(`${some} operations that prove it (${by})`, WIDTH),
    ...textTable([...row('operation', operationHeaders), ''], rows, { width: WIDTH }),
    ...reasoningLines(anomaly.reasoning ?? []),
  ]
}

const statementLines = (history: History, { operations }: Proof): readonly string[] =>
  listSentStatements(history, operations).flatMap(({ heading, texts }) => [
    heading,
    ...texts.flatMap((text) => indented(text, 2)),
  ])

const reasoningLines = (reasoning: readonly string[]): readonly string[] => {
  const more = reasoning.length - REASONING_MAX
  return [
    ...(reasoning.length === 0 ? [] : ['', 'the proof, step by step']),
    ...reasoning
      .slice(0, REASONING_MAX)
      .flatMap((step) => indented(printableLine(step.trimStart(), 1000), 2 + countLeadingSpaces(step))),
    ...(more > 0 ? [`  and ${pluralize(more, 'more line')} in the report and in --json`] : []),
  ]
}

const contextLines = (found: Proof, isRecorded: boolean): readonly string[] => {
  const { heading, faults, quiet, leaderChanges } = describeProofContext(found, isRecorded)
  const more = faults.length - FAULTS_MAX
  return [
    ...(faults.length === 0 ? [] : [heading]),
    ...faults
      .slice(0, FAULTS_MAX)
      .flatMap(({ says, evidence }) => [...indented(says, 2), ...indented(evidence, 4).map((text) => chalk.dim(text))]),
    ...(more > 0 ? [`  and ${pluralize(more, 'more fault')}`] : []),
    ...(quiet === undefined ? [] : wrap(quiet, WIDTH)),
    ...leaderChanges.slice(0, FAULTS_MAX).flatMap((change) => wrap(change, WIDTH)),
  ]
}

const storyLines = (story: Story | undefined): readonly string[] => {
  if (story === undefined) return []
  const timeWidth = formatSeconds(story.rows.at(-1)?.at ?? 0, 4).length
  const rows = story.rows.flatMap((row) => {
    const time = `  ${formatSeconds(row.at, 4).padStart(timeWidth)} s  `
    const parting = row.parting === undefined ? [] : [`↑ the runs part here: ${row.parting}`]
    const tone = row.harm || row.kind === 'wrong' ? chalk.red : row.from ? String : chalk.bold
    return [describeRow(row), ...parting]
      .flatMap((text) => wrapHard(text, WIDTH - time.length))
      .map((part, at) => (at === 0 ? chalk.dim(time) : ' '.repeat(time.length)) + tone(part))
  })
  const heading = [describeStory(story), story.comparison].filter(Boolean).join('; ')
  return [...wrap(heading, WIDTH), ...rows]
}

const indented = (text: string, indent: number): readonly string[] =>
  wrap(text, WIDTH - indent).map((part) => ' '.repeat(indent) + part)

const numberLines = (findings: ReportInput): readonly string[] => {
  const { measures, events, verdict } = findings
  const { faults, skipped, recoveryMs } = events
  const installed = faults.filter((fault) => fault.installed)
  const planned = faults.length + skipped.length
  const isKnown = hasFaultRecords(findings)
  const speed = Math.round(measures.okPerSecond)
  const facts = [
    ...(speed === 0 && !isKnown ? [] : [`${formatCount(speed)} ok operations a second`]),
    ...(planned > 0
      ? [`${formatCount(installed.length)} of ${pluralize(planned, 'fault')} installed${countNames(installed)}`]
      : isKnown
        ? ['no faults']
        : []),
    ...(isKnown ? [countLeaderChanges(events)] : []),
    ...(recoveryMs === undefined || planned === 0
      ? []
      : [`recovered ${formatDuration(recoveryMs)} after the last heal`]),
  ]
  const rows = formatOutcomeRows(measures)
  return [
    ...(rows.length === 0 ? [] : textTable(outcomeTableHeaders, rows, { width: WIDTH })),
    ...(facts.length === 0 ? [] : indented(facts.join(', '), 2)),
    ...availabilityTexts(verdict).flatMap((text) => indented(text, 2)),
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
const availabilityTexts = ({ checkers }: VerdictRecord): readonly string[] => {
  const stats = checkers.availability?.stats ?? {}
  const hadFaults = ['during', 'after'].some((period) => stats[`answered.${period}`] !== undefined)
  const parts = Object.entries(periods).flatMap(([period, description]) => {
    const [ratio, gapMs] = [stats[`answered.${period}`], stats[`gapMs.${period}`]]
    if (typeof ratio !== 'number') return []
    const percent = `${Math.floor(ratio * 1000) / 10} %${hadFaults ? ` ${description}` : ''}`
    return [typeof gapMs === 'number' ? `${percent} (longest gap ${formatDuration(gapMs)})` : percent]
  })
  return parts.length === 0 ? [] : [`answered ${parts.join(', ')}`]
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
  const more = notes.length - NOTES_MAX
  return more <= 0 ? notes : [...notes.slice(0, NOTES_MAX), `and ${pluralize(more, 'more note')}`]
}
