/** What every report of a run is made of: the verdict, what clients measured, and what happened to the cluster. */
import type { History } from '../../checkers/core/history/history.ts'
import type { Reason, ReasonCode } from '../outcome.ts'
import type { RunRecord, VerdictRecord } from '../run.ts'
import { type Measures, measure } from './measure.ts'
import { type RunEvents, readRunEvents } from './run-events.ts'
import { line } from './text.ts'

export interface Findings {
  /** Absent for a history from another tool. */
  readonly run: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly measures: Measures
  readonly events: RunEvents
}

/** O(events). */
export const findingsOf = (
  run: RunRecord | undefined,
  verdict: VerdictRecord,
  history: History,
): Findings => ({ run, verdict, measures: measure(history), events: readRunEvents(history) })

/** Reasons that mean that the run tested too little. Others mean that a checker could not decide. */
const VACUOUS: readonly ReasonCode[] = [
  'vacuous',
  'too-few-operations',
  'fault-without-effect',
  'fault-unnoticed',
]

/** Why a run without a verdict proves nothing; undefined if it might with more time or memory. */
export const findVacuity = ({ verdict }: Findings): Reason | undefined =>
  verdict.outcome === 'unknown'
    ? verdict.reasons.find(({ code }) => VACUOUS.includes(code))
    : undefined

/** Whether the run failed before any client did anything, so that checkers had nothing to judge. */
export const neverStarted = ({ verdict, measures }: Findings): boolean =>
  verdict.outcome === 'error' && measures.operations === 0

/** Whether the faults of the run are known: a history from another tool may not record them. */
export const knowsFaults = ({ run, events }: Findings): boolean =>
  run !== undefined || events.isRecorded

/** `etcd register`, or the file that was judged. */
export const subject = ({ run, verdict }: Findings): string =>
  run === undefined ? line(verdict.input, 120) : `${line(run.system, 60)} ${line(run.workload, 60)}`
