/**
 * States the verdict in one sentence. A violation names the rule that broke, and the promised model only if the rule
 * follows from it. The checker's summary follows below the headline.
 */

import { getOwnValue } from '../../checkers/core/maps.ts'
import { hasReason, INVARIANT_PREFIX, isLimitOfBackend, type Reason } from '../contracts/outcome.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { hasUserTestError } from './advice.ts'
import { describeTestSubject, isUnchecked, neverStarted, type ReportInput } from './findings.ts'
import { findRuleOf } from './rules.ts'
import { formatList, pluralize, printableLine } from './text.ts'

export type Tone = 'good' | 'bad' | 'unsure' | 'broken'

export interface Headline {
  /** The verdict in capitals, such as `VIOLATION`, `VALID`, `UNKNOWN` or `INFRASTRUCTURE FAILURE`. */
  readonly word: string
  readonly tone: Tone
  readonly sentence: string
}

export const headline = (findings: ReportInput): Headline => {
  const { verdict } = findings
  const problem = printableLine(verdict.reasons[0]?.message ?? 'no reason recorded')
  switch (verdict.outcome) {
    case 'violation': {
      const sentence = describeViolation(findings) + describePromise(findings)
      return { word: 'VIOLATION', tone: 'bad', sentence }
    }
    case 'valid':
      return { word: 'VALID', tone: 'good', sentence: describeValid(findings) }
    case 'unknown':
      return { word: 'UNKNOWN', tone: 'unsure', sentence: describeUnknown(findings) }
    case 'error':
      if (hasReason(verdict, 'malformed-input'))
        return {
          word: 'MALFORMED',
          tone: 'broken',
          sentence: `${printableLine(verdict.input)}: ${problem}`,
        }
      return {
        word: nameError(findings),
        tone: 'broken',
        sentence: problem,
      }
    case 'interrupted':
      return { word: 'INTERRUPTED', tone: 'unsure', sentence: describeInterrupted(findings) }
  }
}

const nameError = (findings: ReportInput): string => {
  if (hasReason(findings.verdict, 'usage')) return 'USAGE ERROR'
  return hasUserTestError(findings) ? 'SET-UP ERROR' : 'INFRASTRUCTURE FAILURE'
}

/**
 * Anomalies that are expected if the vendor promises only best effort. They result from lost writes or an unsafe lock.
 */
const DOCUMENTED_AT_BEST_EFFORT: ReadonlySet<string> = new Set([
  'lost',
  'divergence',
  'stale-read',
  'nonlinearizable',
  'lost-write',
  'lost-commit',
  'unseen',
  'vanished',
  'inconsistent-offsets',
  'two-holders',
])

/**
 * Whether the first anomaly is one that the vendor documents. It then breaks the rule that schism checks, but no
 * promise.
 */
const isDocumented = ({ run, verdict: { anomalies } }: ReportInput): boolean =>
  run?.claim.model === 'best-effort' && DOCUMENTED_AT_BEST_EFFORT.has(anomalies[0]?.type ?? '')

/**
 * Whether the system's claim bears on the verdict. It does not if another rule broke, such as one about cancelled jobs.
 */
const isClaimAtStake = ({ verdict }: ReportInput): boolean =>
  verdict.anomalies.length === 0 || findRuleOf(verdict, verdict.anomalies[0])?.isOfModel === true

/**
 * Formats the vendor's promise for the headline. It also says so if the workload checked a stronger level than
 * promised.
 */
const describePromise = (findings: ReportInput): string => {
  const { run, verdict } = findings
  if (run === undefined || !isClaimAtStake(findings)) return ''
  if (isDocumented(findings)) return ' (the vendor documents that this can happen)'
  const model = printableLine(run.claim.model, 60)
  // Best effort is no promise that a rule could break.
  if (model === 'best-effort') return ''
  const { strongest = '', weakestBroken = 'none' } = verdict.placement ?? {}
  return strongest.split(', ').includes(model) && weakestBroken !== 'none'
    ? ` (promised: ${model}; the history is ${model}, but not ${printableLine(weakestBroken)})`
    : ` (promised: ${model})`
}

const describeUnknown = (findings: ReportInput): string => {
  const { reasons } = findings.verdict
  // If the backend has given up, the checkers' reasons follow from that.
  const cause = reasons.find(isLimitOfBackend)
  const messages = (cause ? [cause] : reasons).map(({ message }) => message)
  return `${describeTestSubject(findings)} has no verdict: ${printableLine([...new Set(messages)].join('; '))}`
}

const describeInterrupted = (findings: ReportInput): string => {
  const [subject, { operations }] = [describeTestSubject(findings), findings.measures]
  if (operations === 0) return `${subject} stopped before the first operation`
  return isUnchecked(findings)
    ? `${subject} was stopped after ${pluralize(operations, 'operation')}, and has not been checked`
    : `${subject} found no violation in the ${pluralize(operations, 'operation')} until then`
}

/** What the vendor promises, in the vendor's words. Undefined if that promise is not the one that broke. */
export const formatPromise = (findings: ReportInput): string | undefined => {
  const { run } = findings
  if (run === undefined) return 'not recorded: a history does not say what its system promises'
  if (!isClaimAtStake(findings)) return undefined
  return `${printableLine(run.claim.model, 60)}: ${printableLine(run.claim.says, 300)}`
}

/** Returns the summaries of the anomalies or, if there are none, each checker's result. */
export const listFindingSummaries = (findings: ReportInput): readonly string[] => {
  const { anomalies, reasons } = findings.verdict
  // After a mistake in the test, every checker lacks operations.
  if (neverStarted(findings) || (anomalies.length === 0 && hasUserTestError(findings))) return []
  const summaries = anomalies
    .slice(0, FOUND_MAX)
    .map(({ type, summary }) =>
      isInHeadline(findings, `: ${summary}`)
        ? printableLine(type, 60)
        : `${printableLine(type, 60)}: ${printableLine(summary)}`,
    )
  const left = anomalies.length - summaries.length
  if (left > 0) summaries.push(`and ${pluralize(left, 'more anomaly', 'more anomalies')}`)
  if (summaries.length > 0) return summaries
  const undecided = groupByMessage(reasons).flatMap(({ checkers, message }) =>
    checkers === ''
      ? []
      : [`${checkers}: unknown${isInHeadline(findings, message) ? '' : `, ${printableLine(message)}`}`],
  )
  return [...listPassedCheckers(findings), ...undecided]
}

/** Whether the headline already has this text, so that the rest of the report need not repeat it. */
export const isInHeadline = (findings: ReportInput, text: string): boolean =>
  headline(findings).sentence.includes(printableLine(text))

/** Lists each message once, with the names of the checkers that gave it. */
export const groupByMessage = (reasons: readonly Reason[]) =>
  [...new Set(reasons.map(({ message }) => message))].map((message) => {
    const names = reasons.flatMap((one) => (one.message === message ? (one.checker ?? []) : []))
    return { message, checkers: names.map((name) => printableLine(name, 60)).join(', ') }
  })

const FOUND_MAX = 6

export const listPassedCheckers = ({ verdict }: ReportInput): readonly string[] =>
  passedCheckers(verdict).map((name) => `${printableLine(name, 60)}: valid`)

/** Lists the checkers that passed, except those that only collect statistics or check the run's health. */
const passedCheckers = ({ checkers }: VerdictRecord): readonly string[] =>
  Object.keys(checkers).filter(
    (name) => checkers[name]!.valid === true && !/^(stats|availability|performance|run-.*)$/.test(name),
  )

const describeViolation = (findings: ReportInput): string => {
  const { run, verdict } = findings
  const anomaly = verdict.anomalies[0]
  if (anomaly === undefined) return `${describeTestSubject(findings)} found a violation`
  const system = run === undefined ? printableLine(verdict.input, 120) : printableLine(run.system, 60)
  const title = findTitle(findings)
  if (title !== undefined) return `${system}: ${printableLine(title)}`
  const others = verdict.anomalies.length - 1
  const more = others === 0 ? '' : `, and ${pluralize(others, 'more anomaly', 'more anomalies')}`
  const did = findRuleOf(verdict, anomaly)?.headline ?? `shows the anomaly ${anomaly.type}`
  return `${system} ${printableLine(did, 600)}${more}`
}

/** The title of a known bug or a plan, unless the run has found something else. */
const findTitle = ({ run, verdict: { anomalies } }: ReportInput): string | undefined => {
  const { text, anomaly } = run?.title ?? {}
  const types = anomaly?.split(',')
  const { type, checker } = anomalies[0]!
  // A crash comes first, and must not hide behind the title of another bug.
  if (checker.startsWith('run-')) return types?.includes(type) ? text : undefined
  return types === undefined || anomalies.some((one) => types.includes(one.type)) ? text : undefined
}

const describeValid = (findings: ReportInput): string => {
  const { run, measures, cluster, verdict, faultCounts } = findings
  const { effective } = verdict.checkers['run-faults']?.stats ?? {}
  const met = typeof effective === 'number' ? effective : (faultCounts?.installed ?? 0)
  const changes = cluster?.leaderChanges ?? 0
  const through = [
    ...(met === 0 ? [] : [pluralize(met, 'fault')]),
    ...(changes === 0 ? [] : [pluralize(changes, 'leader change')]),
  ]
  const passed = passedCheckers(verdict)
  const others = passed.filter((name) => !name.startsWith(INVARIANT_PREFIX))
  const invariants = passed.length - others.length
  const kept = others.map((name) =>
    run !== undefined && ISOLATION_CHECKERS.includes(name)
      ? `did not violate ${printableLine(run.claim.model, 60)}`
      : (getOwnValue(meanings, name) ?? `passed the ${printableLine(name, 60)} checker`),
  )
  if (invariants > 0) kept.unshift(`kept ${pluralize(invariants, 'invariant')}`)
  return (
    `${printableLine(run?.system ?? verdict.input, 120)} ${formatList(kept) || 'was not judged by any checker'}` +
    (findings.lacksHistory && measures.operations === 0 ? '' : ` over ${pluralize(measures.operations, 'operation')}`) +
    (through.length === 0 ? '' : `, with ${formatList(through)}`) +
    (verdict.notes.some((note) => note.includes(': no invocations: '))
      ? ', but without invocations, it hardly shows what came first'
      : '')
  )
}

/** These checkers test the promised isolation level, so they pass histories with anomalies that the level allows. */
const ISOLATION_CHECKERS = ['list-append', 'rw-register', 'bank', 'predicate']

/** The headline's wording for each checker that passed. */
const meanings: Readonly<Record<string, string>> = {
  linearizable: 'was linearizable',
  sequential: 'was sequentially consistent',
  causal: 'was causally consistent',
  'causal-convergence': 'was causally consistent',
  'causal-memory': 'was a causal memory',
  pram: 'was PRAM consistent',
  'writes-follow-reads': 'kept writes after their reads',
  'monotonic-writes': 'had monotonic writes',
  'monotonic-reads': 'had monotonic reads',
  'read-your-writes': 'showed each session its own writes',
  replication: 'replicated its writes',
  eventual: 'converged',
  'linearizable-writes': 'had linearizable writes',
  'read-after-write': 'was read-after-write consistent',
  set: 'lost nothing',
  durability: 'showed no lost write',
  transfers: 'had balances that match its transfers',
  'leader-agreement': 'agreed on a leader',
  progress: 'made progress',
  actions: 'failed no assertion',
  antithesis: 'passed its test template',
}
