/**
 * Data for the top of the page: the headline, the consistency levels, and the command that repeats the run. A vacuous
 * run leads with the reason and advice, so that it is not mistaken for a valid run.
 */

import type { Stats } from '../../checkers/core/checker.ts'
import { listErrorReasons, outcomeOfReason, type ReasonCode } from '../contracts/outcome.ts'
import type { Placement } from '../contracts/run.ts'
import { suggestNextSteps } from './advice.ts'
import { describeExcuses } from './excuses.ts'
import { describeTestSubject, findVacuousRunReason, neverStarted, type ReportInput } from './findings.ts'
import {
  formatPromise,
  groupByMessage,
  type Headline,
  headline,
  isInHeadline,
  listFindingSummaries,
  listPassedCheckers,
} from './headline.ts'
import type { LogLine } from './log-excerpt.ts'
import { formatTimesTested, listBrokenRules, listRuleTexts, mergeRules, ruleLabels } from './rules.ts'
import { keepFirstLines, printableLine } from './text.ts'

/** The consistency levels that the history satisfies and violates. An absent field is unknown. */
export interface LevelSummary {
  readonly kept?: string
  readonly broken?: string
  /** Levels that were not checked or could not be decided. */
  readonly open?: string
}

const LINES_MAX = 50

export const buildVerdictOverview = (
  findings: ReportInput,
  listLastLines: () => readonly LogLine[],
  folder?: string,
) => {
  const { run, verdict } = findings
  const { outcome } = verdict
  const isSettled = outcome === 'valid' || outcome === 'violation'
  const isViolated = verdict.valid === false
  const hasStarted = !neverStarted(findings)
  return {
    /** The run's ID, or the history file that was checked. */
    title: printableLine(run?.id ?? verdict.input, 120),
    outcome,
    headline: shortHeadline(findings),
    /** What went wrong in the harness or the environment. */
    problems: someLines(listErrorReasons(verdict).flatMap(({ message, log = [] }) => [message, ...log])),
    /** Why checkers could not decide. */
    reasons: hasStarted ? undecided(findings) : [],
    advice: isSettled ? [] : suggestNextSteps(findings, folder),
    promised: formatPromise(findings),
    brokenRules: listBrokenRules(verdict),
    untestedRules: hasStarted && !isViolated ? listRuleTexts(verdict.rules, 'not-tested') : [],
    /** The rows of the table of all rules. */
    rules: mergeRules(hasStarted ? (verdict.rules ?? []) : []).map((rule) => {
      const { status, says, situation, tested, source } = rule
      const cells = [ruleLabels[status], says, situation, tested === undefined ? '' : formatTimesTested(rule), source]
      return cells.map((text) => printableLine(text, 400))
    }),
    // Omit the consistency levels of a failed run, because such a run does not show that the system satisfies any
    // level.
    standing: isSettled || isViolated ? summarizeLevels(findings) : {},
    found: isSettled || isViolated || !hasStarted ? listFindingSummaries(findings) : listPassedCheckers(findings),
    excuses: describeExcuses(verdict.excuses),
    notes: someLines(collectVerdictNotes(findings)),
    /** After a harness failure: the last log lines of each node, unless a problem already quotes a log. */
    lastLines: outcome === 'error' && verdict.reasons.every(({ log }) => !log) ? listLastLines() : [],
    command: run && printableLine(run.command, 10_000),
  }
}

const someLines = (texts: readonly string[]): readonly string[] =>
  keepFirstLines(texts, LINES_MAX, 'line').map((text) => printableLine(text, 1000))

/** Returns the verdict's notes and the history's warnings, except warnings already reported as problems. */
export const collectVerdictNotes = (findings: ReportInput): readonly string[] => [
  ...(findings.lacksHistory ? ['this report lacks the history of the run, and has the numbers of its verdict'] : []),
  ...findings.verdict.notes.map((note) => omitRepeatedQuote(findings, note)),
  ...findings.events.warnings.filter(
    (text) => !listErrorReasons(findings.verdict).some(({ message }) => text.endsWith(printableLine(message))),
  ),
]

/**
 * A note about the logs ends with `FILE:LINE: TEXT`. If the headline quotes that text, the note keeps only its place.
 */
const omitRepeatedQuote = (findings: ReportInput, note: string): string => {
  const [, place, quote] = /^(.*?\.log:\d+): (.+)$/.exec(note) ?? []
  return quote !== undefined && isInHeadline(findings, quote) ? place! : note
}

const shortHeadline = (findings: ReportInput): Headline => {
  const whole = headline(findings)
  const vacuity = findVacuousRunReason(findings)
  if (vacuity !== undefined) {
    const sentence = `${describeTestSubject(findings)} tested too little: ${printableLine(vacuity.message)}`
    return { word: 'PROVES NOTHING', tone: 'unsure', sentence }
  }
  // Shorten a long error. The list of problems below the headline has the full text.
  const end = whole.sentence.search(/[:;] /)
  return findings.verdict.outcome === 'error' && whole.sentence.length > 100 && end >= 0
    ? { ...whole, sentence: whole.sentence.slice(0, end) }
    : whole
}

/**
 * Reasons that are hidden after a violation: a crash ends the run early, so other checkers are bound to lack
 * operations.
 */
const AFTER_VIOLATION: readonly ReasonCode[] = [
  'incomplete-run',
  'no-final-reads',
  'rule-not-tested',
  'too-few-operations',
  'vacuous',
]

const undecided = (findings: ReportInput): readonly string[] => {
  const { verdict } = findings
  const reasons = verdict.reasons
    .filter((reason) => outcomeOfReason(reason) === 'unknown')
    .filter(({ code }) => verdict.outcome !== 'violation' || !AFTER_VIOLATION.includes(code))
    // The headline of a vacuous run already gives this reason.
    .filter(({ message }) => message !== findVacuousRunReason(findings)?.message)
  return someLines(
    groupByMessage(reasons).map(({ checkers, message }) => (checkers === '' ? message : `${checkers}: ${message}`)),
  )
}

/**
 * Summarizes which consistency levels the history satisfies and violates. Uses the result of a checker that tested
 * several levels (a `Placement`) if there is one, otherwise the verdicts of single-level checkers.
 */
export const summarizeLevels = ({ verdict }: ReportInput): LevelSummary => {
  const { placement, checkers, anomalies } = verdict
  const placed =
    placement ??
    Object.values(checkers).flatMap(({ valid, stats }) => (valid === 'unknown' ? [] : placementIn(stats)))[0]
  if (placed !== undefined) {
    const { strongest, weakestBroken, undecided } = placed
    return {
      kept: strongest === 'none' ? 'no level' : printableLine(strongest),
      ...(weakestBroken === 'none' ? {} : { broken: printableLine(weakestBroken) }),
      ...(undecided === undefined ? {} : { open: `not decided: ${printableLine(undecided)}` }),
    }
  }
  const isLevel = (name: string) => ['linearizable', 'sequential', 'causal'].includes(name)
  const kept = Object.keys(checkers).filter((name) => isLevel(name) && checkers[name]!.valid === true)
  const broken = new Set(anomalies.map(({ checker }) => checker).filter(isLevel))
  return {
    ...(kept.length === 0 ? {} : { kept: kept.join(', ') }),
    ...(broken.size === 0 ? {} : { broken: [...broken].join(', '), open: 'weaker levels were not judged' }),
  }
}

/**
 * Reads the strongest satisfied and weakest violated level from a checker's stats. Transaction checkers call the latter
 * `not`.
 */
const placementIn = (stats: Stats = {}): readonly Omit<Placement, 'anomalies'>[] => {
  const { strongest, weakestBroken = stats.not, undecided } = stats
  if (typeof strongest !== 'string' || typeof weakestBroken !== 'string') return []
  return [{ strongest, weakestBroken, ...(typeof undecided === 'string' ? { undecided } : {}) }]
}
