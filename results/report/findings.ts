/** The input of every report: the verdict, client-side measurements, and cluster events. */
import type { History } from '../../checkers/core/history/history.ts'
import type { ClusterNumbers } from '../archive/verdict.ts'
import { testsApplication } from '../contracts/application.ts'
import type { Reason, ReasonCode } from '../contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { groupErrors } from './errors.ts'
import { knownVersion } from './known-version.ts'
import { type HistoryMetrics, measureHistory, readStoredMetrics } from './measure.ts'
import { countRunEvents, type RunEvents, readRunEvents } from './run-events.ts'
import { printableLine } from './text.ts'

export interface ReportInput {
  /** Absent for a history from another tool. */
  readonly run: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly measures: HistoryMetrics
  readonly events: RunEvents
  /** Whether the history that the verdict has judged is gone. The numbers then come from the verdict. */
  readonly lacksHistory: boolean
  /** Undefined if the faults are not known. */
  readonly faultCounts: { readonly installed: number; readonly planned: number } | undefined
  /** Undefined if the history is gone, and an earlier schism has not stored them. */
  readonly cluster: ClusterNumbers | undefined
  /** The commonest error of each operation that has never succeeded. */
  readonly lastingErrors: readonly string[]
}

/** Measures the history and reads its cluster events. O(events). */
export const buildReportInput = (run: RunRecord | undefined, verdict: VerdictRecord, history: History): ReportInput => {
  const lacksHistory = history.length === 0 && (verdict.events ?? 0) > 0
  const measures = lacksHistory ? readStoredMetrics(verdict) : measureHistory(history)
  const failing = measures.kinds.filter(({ ok }) => ok === 0).map(({ f }) => printableLine(f, 60))
  const groups = failing.length === 0 ? [] : groupErrors(history)
  const lastingErrors = failing.flatMap((f) => groups.find((one) => one.f === f)?.example ?? [])
  const events = readRunEvents(history)
  const isKnown = run !== undefined || events.isRecorded
  const cluster = lacksHistory ? verdict.cluster : countRunEvents(events)
  const faultCounts = lacksHistory ? (cluster ?? readStoredFaultCounts(run, verdict)) : isKnown ? cluster : undefined
  return { run, verdict, measures, events, lacksHistory, faultCounts, cluster, lastingErrors }
}

const readStoredFaultCounts = (run: RunRecord | undefined, { checkers }: VerdictRecord): ReportInput['faultCounts'] => {
  const { effective, planned } = checkers['run-faults']?.stats ?? {}
  if (typeof effective === 'number' && typeof planned === 'number') return { installed: effective, planned }
  return run?.schedule.episodes.length === 0 ? { installed: 0, planned: 0 } : undefined
}

/** These reasons mean that the run tested too little. The others mean that a checker could not decide. */
export const VACUOUS: readonly ReasonCode[] = [
  'vacuous',
  'rule-not-tested',
  'too-few-operations',
  'fault-without-effect',
  'fault-unnoticed',
]

/** If the verdict is unknown because the run did too little to be judged, returns that reason. */
export const findVacuousRunReason = ({ verdict }: ReportInput): Reason | undefined =>
  verdict.outcome === 'unknown' ? verdict.reasons.find(({ code }) => VACUOUS.includes(code)) : undefined

/** Whether the run failed before its first client operation, which leaves nothing to check. */
export const neverStarted = ({ verdict, measures, lacksHistory }: ReportInput): boolean =>
  verdict.outcome === 'error' && !lacksHistory && measures.operations === 0

/** Whether a run has operations that no checker has seen, as when it was killed. */
export const isUnchecked = ({ verdict, measures }: ReportInput): boolean =>
  measures.operations > 0 && Object.keys(verdict.checkers).length === 0

/** Whether the history has the faults of the run: one from another tool may not record them. */
export const hasFaultRecords = ({ faultCounts, lacksHistory }: ReportInput): boolean =>
  faultCounts !== undefined && !lacksHistory

/** Names what was checked: `the register test of etcd`, or the name of the history file. */
export const describeTestSubject = ({ run, verdict }: ReportInput): string =>
  run === undefined
    ? printableLine(verdict.input, 120)
    : `the ${testsApplication(run) ? '' : `${printableLine(run.workload, 60)} `}test of ${printableLine(run.system, 60)}`

/** Returns the system's name and, if known, its version: `etcd 3.4.23`. */
export const describeSystem = (run: RunRecord): string =>
  printableLine(`${run.system} ${knownVersion(run)}`.trim(), 120)
