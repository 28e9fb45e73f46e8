/**
 * The verdict in one sentence: what the system violated, and what its vendor promises. Common anomalies have a
 * sentence of their own; any other is named as the literature names it, with the checker's summary.
 */
import type { FoundAnomaly, RunRecord, VerdictRecord } from '../run.ts'
import { type Findings, hasProgramFailed, knowsFaults, neverStarted, subject } from './findings.ts'
import { count, counted, line, listed } from './text.ts'

export type Tone = 'good' | 'bad' | 'unsure' | 'broken'

export interface Headline {
  /** `VIOLATION`, `VALID`, `UNKNOWN`, `INFRASTRUCTURE FAILURE`, `INTERRUPTED`, `MALFORMED`. */
  readonly word: string
  readonly tone: Tone
  readonly sentence: string
}

export const headline = (findings: Findings): Headline => {
  const { verdict } = findings
  const problem = line(verdict.problems[0] ?? verdict.reason ?? 'no reason recorded')
  switch (verdict.outcome) {
    case 'violation': {
      const sentence = describeViolation(findings) + describePromise(findings)
      return { word: 'VIOLATION', tone: 'bad', sentence }
    }
    case 'valid':
      return { word: 'VALID', tone: 'good', sentence: describeValid(findings) }
    case 'unknown': {
      const reason = line(verdict.reason ?? verdict.problems[0] ?? 'no reason recorded')
      return { word: 'UNKNOWN', tone: 'unsure', sentence: `${subject(findings)}: ${reason}` }
    }
    case 'environment':
      return {
        word: `${hasProgramFailed(findings) ? 'PROGRAM' : 'INFRASTRUCTURE'} FAILURE`,
        tone: 'broken',
        sentence: problem,
      }
    case 'malformed':
      return { word: 'MALFORMED', tone: 'broken', sentence: `${line(verdict.input)}: ${problem}` }
    case 'interrupted':
      return { word: 'INTERRUPTED', tone: 'unsure', sentence: describeInterrupted(findings) }
  }
}

/**
 * A workload may check a stronger level than the promised one, and the headline must not hide that. It does not say that the promise
 * was kept: the vendor may promise more than a level, such as no loss of acknowledged writes.
 */
const describePromise = ({ run, verdict: { placement } }: Findings): string => {
  if (run === undefined) return ''
  const model = line(run.claim.model, 60)
  const { strongest = '', weakestBroken = 'none' } = placement ?? {}
  return strongest.split(', ').includes(model) && weakestBroken !== 'none'
    ? ` (promised: ${model}; the history is ${model}, but not ${line(weakestBroken)})`
    : ` (promised: ${model})`
}

const describeInterrupted = (findings: Findings): string => {
  const { valid, reason } = findings.verdict
  if (valid === false) return describeViolation(findings)
  if (valid === true) return `until then, ${describeValid(findings)}`
  return `${subject(findings)}: ${line(reason ?? 'stopped before the end')}`
}

/** What the vendor promises, in the vendor's words. */
export const promised = ({ run }: Findings): string =>
  run === undefined
    ? 'unknown: this history has no run.json beside it'
    : `${line(run.claim.model, 60)}: ${line(run.claim.says, 300)}`

/** Each anomaly in the checker's words, or what every checker concluded. */
export const found = (findings: Findings): readonly string[] => {
  const { anomalies, checkers } = findings.verdict
  if (neverStarted(findings)) return []
  const summaries = anomalies
    .slice(0, FOUND_MAX)
    .map(({ type, summary }) => `${line(type, 60)}: ${line(summary)}`)
  const left = anomalies.length - summaries.length
  if (left > 0) summaries.push(`and ${counted(left, 'more anomaly', 'more anomalies')}`)
  if (summaries.length > 0) return summaries
  const undecided = Object.entries(checkers).flatMap(([name, { valid, reason }]) =>
    valid === 'unknown' ? [`${line(name, 60)}: unknown, ${line(reason ?? '')}`] : [],
  )
  return [...passed(findings), ...undecided]
}

const FOUND_MAX = 6

export const passed = ({ verdict }: Findings): readonly string[] =>
  passedCheckers(verdict).map((name) => `${line(name, 60)}: valid`)

/** The checkers that found no violation, without those that only measure. */
const passedCheckers = ({ checkers }: VerdictRecord): readonly string[] =>
  Object.keys(checkers).filter(
    (name) =>
      checkers[name]!.valid === true && !['stats', 'availability', 'performance'].includes(name),
  )

const describeViolation = (findings: Findings): string => {
  const { run, verdict } = findings
  const anomaly = verdict.anomalies[0]
  if (anomaly === undefined) return `${subject(findings)}: a checker found a violation`
  const system = run === undefined ? line(verdict.input, 120) : line(run.system, 60)
  const { strongest, weakestBroken } = verdict.checkers[anomaly.checker]?.stats ?? {}
  if (typeof strongest === 'string' && typeof weakestBroken === 'string') {
    const kept = strongest === 'none' ? 'no consistency level' : strongest
    return `${system} keeps ${line(kept)} and breaks ${line(weakestBroken)}`
  }
  const others = verdict.anomalies.length - 1
  const more = others === 0 ? '' : `, and ${counted(others, 'more anomaly', 'more anomalies')}`
  // These sentences speak of one object, such as a set. The workloads `ids`, `jobs` or `sagas` have none.
  const describe = run?.workload.endsWith('s') ? undefined : anomalySentences[anomaly.type]
  return `${system} ${describe?.(anomaly, findings) ?? `shows ${line(anomaly.type, 60)}: ${line(anomaly.summary)}`}${more}`
}

const anomalySentences: Readonly<
  Record<string, (anomaly: FoundAnomaly, findings: Findings) => string>
> = {
  lost: (anomaly, findings) => describeLoss(anomaly, findings),
  unexpected: (_, { run }) => `returned an element${ofObject(run)} that cannot have been there`,
  stale: (_, { run }) => `showed an acknowledged element${ofObject(run)} too late`,
  duplicated: (_, { run }) => `duplicated an element${ofObject(run)}`,
  'stale-read': (_, { run }) => `answered a read${ofObject(run)} with a stale value`,
  nonlinearizable: (anomaly, { run }) =>
    `is not linearizable: no order explains ${counted(anomaly.ops.length, 'operation')}${ofObject(run, 'on')}`,
}

const describeLoss = (anomaly: FoundAnomaly, { verdict, measures, run }: Findings): string => {
  const stats = verdict.checkers[anomaly.checker]?.stats
  const lost = typeof stats?.lost === 'number' ? stats.lost : anomaly.ops.length
  // Only some checkers know that what was lost had been acknowledged.
  if (!anomaly.summary.includes('acknowledged'))
    return `lost ${counted(lost, 'element')}${ofObject(run)}`
  const adds = measures.kinds.find(({ f }) => f === 'add')?.ok ?? 0
  const acknowledged = typeof stats?.acknowledged === 'number' ? stats.acknowledged : adds
  const all = acknowledged < lost ? '' : ` of ${count(acknowledged)}`
  const updates = updateNames[anomaly.checker] ?? 'updates'
  return `lost ${count(lost)}${all} acknowledged ${updates}${ofObject(run, 'to')}`
}

/** What an update is called for the object that a checker judges. */
const updateNames: Readonly<Record<string, string>> = {
  set: 'adds',
  'total-queue': 'enqueues',
  broadcast: 'messages',
}

/** ` of a register`; empty for a history from another tool, whose object is unknown. */
const ofObject = (run: RunRecord | undefined, preposition = 'of'): string => {
  if (run === undefined) return ''
  const object = run.workload === 'read-write' ? 'register' : line(run.workload, 60)
  return ` ${preposition} ${/^[aeiou]/.test(object) ? 'an' : 'a'} ${object}`
}

const describeValid = (findings: Findings): string => {
  const { measures, events, verdict } = findings
  const installed = events.faults.filter((fault) => fault.installed).length
  const changes = events.leaderChanges.length
  const through = [
    ...(knowsFaults(findings) ? [counted(installed, 'fault')] : []),
    ...(changes === 0 ? [] : [counted(changes, 'leader change')]),
  ]
  const kept = passedCheckers(verdict).map((name) => meanings[name] ?? `${line(name, 60)} passed`)
  return (
    `${subject(findings)}: ${listed(kept) || 'no checker judged it'} over ` +
    counted(measures.operations, 'operation') +
    (through.length === 0 ? '' : `, through ${listed(through)}`)
  )
}

/** What it means that a checker passed. */
const meanings: Readonly<Record<string, string>> = {
  linearizable: 'linearizable',
  sequential: 'sequential',
  causal: 'causal',
  set: 'nothing was lost',
  progress: 'making progress',
}
