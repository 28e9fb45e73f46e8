/**
 * States the verdict in one sentence: what the system violated and what its vendor promises. Common anomalies have their
 * own sentence. The others get their name from the literature; the checker's summary follows below the headline.
 */
import { getOwnValue } from '../../checkers/core/maps.ts'
import { hasReason, isLimitOfBackend, type Reason } from '../outcome.ts'
import type { FoundAnomaly, RunRecord, VerdictRecord } from '../run.ts'
import { describeTestSubject, neverStarted, type ReportInput } from './findings.ts'
import { formatCount, formatList, pluralize, printableLine } from './text.ts'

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
        word: hasReason(verdict, 'usage') ? 'USAGE ERROR' : 'INFRASTRUCTURE FAILURE',
        tone: 'broken',
        sentence: problem,
      }
    case 'interrupted':
      return { word: 'INTERRUPTED', tone: 'unsure', sentence: describeInterrupted(findings) }
  }
}

/** Anomalies that are expected if the vendor promises only best effort. They result from lost writes or an unsafe lock. */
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

/** Formats the vendor's promise for the headline. It also says so if the workload checked a stronger level than promised. */
const describePromise = ({ run, verdict: { placement, anomalies } }: ReportInput): string => {
  // A crash or an outage has nothing to do with the consistency level.
  if (run === undefined || anomalies[0]?.checker.startsWith('run-')) return ''
  const model = printableLine(run.claim.model, 60)
  if (model === 'best-effort' && DOCUMENTED_AT_BEST_EFFORT.has(anomalies[0]?.type ?? ''))
    return ` (promised: ${model}; the vendor documents that this can happen)`
  const { strongest = '', weakestBroken = 'none' } = placement ?? {}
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

const describeInterrupted = (findings: ReportInput): string =>
  findings.measures.operations > 0
    ? `${describeTestSubject(findings)} found no violation in the ${pluralize(findings.measures.operations, 'operation')} until then`
    : `${describeTestSubject(findings)} stopped before the first operation`

/** What the vendor promises, in the vendor's words. */
export const formatPromise = ({ run }: ReportInput): string =>
  run === undefined
    ? 'unknown: the history was checked against a model, not a promise'
    : `${printableLine(run.claim.model, 60)}: ${printableLine(run.claim.says, 300)}`

/** Returns the summaries of the anomalies or, if there are none, each checker's result. */
export const listFindingSummaries = (findings: ReportInput): readonly string[] => {
  const { anomalies, reasons } = findings.verdict
  if (neverStarted(findings)) return []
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
      : [
          `${checkers}: unknown${isInHeadline(findings, message) ? '' : `, ${printableLine(message)}`}`,
        ],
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
    (name) =>
      checkers[name]!.valid === true && !/^(stats|availability|performance|run-.*)$/.test(name),
  )

const describeViolation = (findings: ReportInput): string => {
  const { run, verdict } = findings
  const anomaly = verdict.anomalies[0]
  if (anomaly === undefined) return `${describeTestSubject(findings)} found a violation`
  const system =
    run === undefined ? printableLine(verdict.input, 120) : printableLine(run.system, 60)
  const { strongest, weakestBroken } = verdict.checkers[anomaly.checker]?.stats ?? {}
  if (typeof strongest === 'string' && typeof weakestBroken === 'string') {
    const kept = strongest === 'none' ? 'no consistency level' : strongest
    return `${system} keeps ${printableLine(kept)} and breaks ${printableLine(weakestBroken)}`
  }
  const others = verdict.anomalies.length - 1
  const more = others === 0 ? '' : `, and ${pluralize(others, 'more anomaly', 'more anomalies')}`
  const misbehaviour = misbehaviours.get(anomaly.type)
  if (misbehaviour !== undefined)
    return `${system} ${misbehaviour}: ${printableLine(anomaly.summary)}${more}`
  const describe = findSubject(anomaly) && getOwnValue(anomalySentences, anomaly.type)
  const sentence = describe?.(anomaly, findings)
  return `${system} ${sentence ?? `shows the anomaly ${printableLine(anomaly.type, 60)}`}${more}`
}

/** The headline's verb for each anomaly that is not about consistency, such as a crash. */
const misbehaviours: ReadonlyMap<string, string> = new Map([
  ['assertion', 'broke an assertion'],
  ['crash', 'crashed'],
  ['malformed-answer', 'answered garbage'],
  ['protocol-error', 'broke the protocol'],
])

/** The nouns that a headline uses for a checker's object and its updates. */
interface Subject {
  /** Absent if the checker handles several kinds of objects. */
  readonly object?: string
  readonly updates: string
}

/** The headline's nouns, by checker name. Only these checkers get custom sentences for their common anomalies. */
const subjects: Readonly<Record<string, Subject>> = {
  set: { object: 'set', updates: 'adds' },
  'total-queue': { object: 'queue', updates: 'enqueues' },
  broadcast: { updates: 'messages' },
  eventual: { updates: 'updates' },
  linearizable: { updates: 'updates' },
}

const findSubject = ({ checker }: FoundAnomaly): Subject | undefined =>
  Object.hasOwn(subjects, checker) ? subjects[checker] : undefined

/** The object's name by workload, for checkers that handle several kinds of objects. */
const objects: ReadonlyMap<string, string> = new Map([
  ['register', 'register'],
  ['read-write', 'register'],
  ['lin-kv', 'register'],
  ['sessions', 'register'],
  ['objects', 'stored object'],
  ['removable-set', 'set'],
])

const anomalySentences: Readonly<
  Record<string, (anomaly: FoundAnomaly, findings: ReportInput) => string | undefined>
> = {
  lost: (anomaly, findings) => describeLoss(anomaly, findings),
  unexpected: (anomaly, { run }) =>
    `returned an element${ofObject(anomaly, run)} that cannot have been there`,
  stale: (anomaly, { run }) => `showed an acknowledged element${ofObject(anomaly, run)} too late`,
  duplicated: (anomaly, { run }) => `duplicated an element${ofObject(anomaly, run)}`,
  'stale-read': (anomaly, { run }) => `answered a read${ofObject(anomaly, run)} with a stale value`,
  nonlinearizable: (anomaly, { run }) =>
    `is not linearizable: no order explains ${pluralize(anomaly.ops.length, 'operation')}${ofObject(anomaly, run, 'on')}`,
}

/** Describes how much data was lost. Returns undefined if the checker does not count losses. */
const describeLoss = (anomaly: FoundAnomaly, { verdict, run }: ReportInput): string | undefined => {
  const { lost, acknowledged, lostUnacknowledged } = verdict.checkers[anomaly.checker]?.stats ?? {}
  if (typeof lost !== 'number') return undefined
  // For registers, `lost` counts the keys whose final value should have been overwritten.
  if (objects.get(run?.workload ?? '') === 'register')
    return `lost acknowledged writes to ${pluralize(lost, 'register')}`
  if (typeof acknowledged !== 'number' || lostUnacknowledged !== undefined)
    return `lost ${pluralize(lost, 'element')}${ofObject(anomaly, run)}`
  const all = acknowledged < lost ? '' : ` of ${formatCount(acknowledged)}`
  return `lost ${formatCount(lost)}${all} acknowledged ${findSubject(anomaly)!.updates}${ofObject(anomaly, run, 'to')}`
}

/** Returns a phrase such as ` of a register`, or '' if the type of object is unknown, as in a history from another tool. */
const ofObject = (
  anomaly: FoundAnomaly,
  run: RunRecord | undefined,
  preposition = 'of',
): string => {
  const object = run && (findSubject(anomaly)?.object ?? objects.get(run.workload))
  return object === undefined ? '' : ` ${preposition} a ${object}`
}

const describeValid = (findings: ReportInput): string => {
  const { run, measures, events, verdict } = findings
  const installed = events.faults.filter((fault) => fault.installed).length
  const changes = events.leaderChanges.length
  const through = [
    ...(installed === 0 ? [] : [pluralize(installed, 'fault')]),
    ...(changes === 0 ? [] : [pluralize(changes, 'leader change')]),
  ]
  const kept = passedCheckers(verdict).map((name) =>
    run !== undefined && ISOLATION_CHECKERS.includes(name)
      ? `did not violate ${printableLine(run.claim.model, 60)}`
      : (getOwnValue(meanings, name) ?? `passed the ${printableLine(name, 60)} checker`),
  )
  return (
    `${printableLine(run?.system ?? verdict.input, 120)} ${formatList(kept) || 'was not judged by any checker'} over ` +
    pluralize(measures.operations, 'operation') +
    (through.length === 0 ? '' : `, with ${formatList(through)}`)
  )
}

/** These checkers test the promised isolation level, so they pass histories with anomalies that the level allows. */
const ISOLATION_CHECKERS = ['list-append', 'rw-register', 'bank', 'predicate']

/** The headline's wording for each checker that passed. */
const meanings: Readonly<Record<string, string>> = {
  linearizable: 'was linearizable',
  sequential: 'was sequentially consistent',
  causal: 'was causally consistent',
  eventual: 'converged',
  'linearizable-writes': 'had linearizable writes',
  'read-after-write': 'was read-after-write consistent',
  set: 'lost nothing',
  durability: 'showed no lost write',
  transfers: 'had balances that match its transfers',
  'leader-agreement': 'agreed on a leader',
  progress: 'made progress',
}
