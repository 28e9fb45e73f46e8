/** What a history records about the logs of its nodes. A run without such a line records nothing. */
import type { HistoryEvent } from '../core/history/history.ts'
import { fieldsOf } from '../core/js-values.ts'

export type LogReportType = 'sanitizer' | 'data-race' | 'assertion' | 'pattern' | 'corruption' | 'alarm'

/** A line that fails a run or is alarming, with its repetitions. */
export interface LogReport {
  readonly kind: 'log-report'
  readonly node: string
  /** Absent for the node's output. */
  readonly file?: string
  readonly type: LogReportType
  /** The first such line. Of a long one, this is the part around `match`. */
  readonly text: string
  /** The part of `text` that a format or a pattern has matched. */
  readonly match: string
  /** What tells this bug from others: the runtime's words, and the functions or the source file that it names. */
  readonly message: string
  readonly place?: string
  /** The beginning of a report of several lines, such as a stack trace. */
  readonly lines?: readonly string[]
  readonly count: number
  /** When the first ones and the last one were printed, in ns since the run began. Empty if that is not known. */
  readonly times: readonly number[]
  /** Set if it matches a pattern to ignore. */
  readonly isIgnored?: true
}

/** One line of a node's output or of a log file. */
export interface LogLine {
  readonly node: string
  /** Absent for the node's output. */
  readonly file?: string
  /** When it was printed, in ns since the run began; 0 during the start. Absent for a line of a file. */
  readonly time?: number
  readonly text: string
}

export type LogObservation =
  | LogReport
  /** The user's patterns were applied to this many lines. */
  | { readonly kind: 'log-scan'; readonly lines: number }
  /** Some logs were not judged. */
  | { readonly kind: 'unread-log'; readonly reason: string }
  /** The lines that a user's checker has asked for with this pattern, or why they are incomplete. */
  | { readonly kind: 'log-lines'; readonly pattern: string; readonly lines: readonly LogLine[]; readonly gap?: string }

/** Whether an event has values that users' checkers judge: those of a client's call, or lines of the logs. */
export const isFromSystem = ({ process, value }: HistoryEvent): boolean =>
  process !== 'nemesis' || fieldsOf(value).kind === 'log-lines'
