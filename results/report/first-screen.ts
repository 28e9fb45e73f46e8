/**
 * The first screen of the page: the verdict in one sentence, the consistency levels, and how to repeat the run. A run
 * that proves nothing says so first, with the reason and what to do about it, so that nobody takes it for a valid
 * one.
 */
import type { Stats } from '../../checkers/core/checker.ts'
import { errorsOf, outcomeOfReason, type ReasonCode } from '../outcome.ts'
import type { Placement } from '../run.ts'
import { adviceFor } from './advice.ts'
import { type Findings, findVacuity, neverStarted, subject } from './findings.ts'
import { found, type Headline, headline, passed, promised } from './headline.ts'
import type { LogLine } from './log-excerpt.ts'
import { line } from './text.ts'

export type FirstScreen = ReturnType<typeof firstScreen>

/** Where the system stands among consistency levels; an absent part is unknown. */
export interface Standing {
  readonly kept?: string
  readonly broken?: string
  /** Levels that were not judged or could not be decided. */
  readonly open?: string
}

const LINES_MAX = 50

export const firstScreen = (findings: Findings, lastLines: readonly LogLine[]) => {
  const { run, verdict } = findings
  const { outcome } = verdict
  const isSettled = outcome === 'valid' || outcome === 'violation'
  const isViolated = verdict.valid === false
  const hasStarted = !neverStarted(findings)
  return {
    /** The run, or the file that was judged. */
    title: line(run?.id ?? verdict.input, 120),
    outcome,
    provesNothing: findVacuity(findings) !== undefined,
    headline: shortHeadline(findings),
    /** What went wrong in the harness or the environment. */
    problems: someLines(errorsOf(verdict).flatMap(({ message, log = [] }) => [message, ...log])),
    /** Why checkers could not decide. */
    reasons: hasStarted ? undecided(findings) : [],
    advice: isSettled ? [] : adviceFor(findings),
    promised: promised(findings),
    // A run that failed does not show what the system keeps.
    standing: isSettled || isViolated ? standingOf(findings) : {},
    found: isSettled || isViolated || !hasStarted ? found(findings) : passed(findings),
    notes: someLines(notesOf(findings)),
    /** If the harness failed: the last lines that the nodes printed, unless a problem quotes those at fault. */
    lastLines: outcome === 'error' && verdict.reasons.every(({ log }) => !log) ? lastLines : [],
    command: run && line(run.command, 10_000),
  }
}

const someLines = (texts: readonly string[]): readonly string[] =>
  texts.slice(0, LINES_MAX).map((text) => line(text, 1000))

/** Without the warnings of the history that are problems already. */
export const notesOf = ({ verdict, events }: Findings): readonly string[] => [
  ...verdict.notes,
  ...events.warnings.filter(
    (text) => !errorsOf(verdict).some(({ message }) => text.endsWith(line(message))),
  ),
]

const shortHeadline = (findings: Findings): Headline => {
  const whole = headline(findings)
  const vacuity = findVacuity(findings)
  if (vacuity !== undefined) {
    const what = findings.run === undefined ? 'history' : 'run'
    const sentence = `${subject(findings)}: the ${what} proves nothing: ${line(vacuity.message)}`
    return { word: 'PROVES NOTHING', tone: 'unsure', sentence }
  }
  // The problems below the headline have the whole text.
  const end = whole.sentence.indexOf(': ')
  return findings.verdict.outcome === 'error' && whole.sentence.length > 100 && end >= 0
    ? { ...whole, sentence: whole.sentence.slice(0, end) }
    : whole
}

/** A crash ends its run early. It is no news then that the other checkers had too little to judge. */
const AFTER_VIOLATION: readonly ReasonCode[] = [
  'incomplete-run',
  'no-final-reads',
  'too-few-operations',
  'vacuous',
]

const undecided = ({ verdict }: Findings): readonly string[] =>
  someLines(
    verdict.reasons
      .filter((reason) => outcomeOfReason(reason) === 'unknown')
      .filter(({ code }) => verdict.outcome !== 'violation' || !AFTER_VIOLATION.includes(code))
      .map(({ checker, message }) => (checker ? `${line(checker, 60)}: ${message}` : message)),
  )

/** From a checker that places histories among levels, or from the checkers of single levels. */
export const standingOf = ({ verdict }: Findings): Standing => {
  const { placement, checkers, anomalies } = verdict
  const placed =
    placement ??
    Object.values(checkers).flatMap(({ valid, stats }) =>
      valid === 'unknown' ? [] : placementIn(stats),
    )[0]
  if (placed !== undefined) {
    const { strongest, weakestBroken, undecided } = placed
    return {
      kept: strongest === 'none' ? 'no level' : line(strongest),
      ...(weakestBroken === 'none' ? {} : { broken: line(weakestBroken) }),
      ...(undecided === undefined ? {} : { open: `not decided: ${line(undecided)}` }),
    }
  }
  const isLevel = (name: string) => ['linearizable', 'sequential', 'causal'].includes(name)
  const kept = Object.keys(checkers).filter(
    (name) => isLevel(name) && checkers[name]!.valid === true,
  )
  const broken = new Set(anomalies.map(({ checker }) => checker).filter(isLevel))
  return {
    ...(kept.length === 0 ? {} : { kept: kept.join(', ') }),
    ...(broken.size === 0
      ? {}
      : { broken: [...broken].join(', '), open: 'weaker levels were not judged' }),
  }
}

/** The placement in a checker's stats; checkers of transactions call the weakest broken level `not`. */
const placementIn = (stats: Stats = {}): readonly Omit<Placement, 'anomalies'>[] => {
  const { strongest, weakestBroken = stats.not, undecided } = stats
  if (typeof strongest !== 'string' || typeof weakestBroken !== 'string') return []
  return [{ strongest, weakestBroken, ...(typeof undecided === 'string' ? { undecided } : {}) }]
}
