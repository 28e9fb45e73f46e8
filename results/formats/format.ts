/**
 * The interface of a history format. A format reads bytes from a source and passes each event to a sink, with its line
 * number. Errors are one line: the file, the location, what was found and what was expected.
 */

import type { EventInput, Process } from '../../checkers/core/history/history.ts'
import { truncate } from '../../checkers/shared/format.ts'
import type { ByteSource } from './source.ts'

/** The names of the formats. */
export const formatNames = [
  'jsonl',
  'edn',
  'json',
  'jepsen-log',
  'porcupine-etcd',
  'porcupine-kv',
  'dbcop',
  'dbcop-json',
  'dbcop-text',
  'polysi',
  'cobra',
  'etcd-report',
] as const
export type FormatName = (typeof formatNames)[number]

/**
 * The formats that list register transactions by session. They define their own initial state, and have no real-time
 * order.
 */
export const sessionFormats: readonly FormatName[] = ['dbcop', 'dbcop-json', 'dbcop-text', 'polysi', 'cobra']

/** How a history is to be read. */
export interface ReadOptions {
  /** The format of the file. If absent, it is detected from the file's beginning. */
  readonly format?: FormatName
  /**
   * Whether every value is a pair [key value], as `jepsen.independent` writes it. Jepsen's formats only. If absent, it
   * is inferred from the whole history.
   */
  readonly independent?: boolean
  /**
   * With `observe`, a compare-and-set that failed without an error proves that the register held a different value,
   * even in the formats `edn` and `json`. By default, a failure in those formats only means that the operation had no
   * effect.
   */
  readonly failedCas?: 'observe' | 'drop' | undefined
  /** Whether to order events by time instead of by line, for files that concatenate the logs of several clients. */
  readonly sortByTime?: boolean
  /**
   * Whether the file is still being written: only whole lines count, and the history ends with `RUN_IN_PROGRESS_EVENT`.
   */
  readonly isGrowing?: boolean
  /** False if the file's order of events is meaningful only within each process. */
  readonly realTime?: boolean
}

export interface HistoryFormat {
  readonly name: FormatName
  /** One line for help texts. */
  readonly summary: string
  /** Whether Jepsen's conventions apply: times may run backwards, and values may be [key value] pairs. */
  readonly jepsen: boolean
  /** Whether a file that begins like this is in this format. */
  recognises(head: string): boolean
  /** Reads the whole source. @throws FormatError with the location */
  read(source: ByteSource, sink: EventSink): void
}

/** An event as parsed from a file. Its process may be missing. */
export type RawEvent = Omit<EventInput, 'process'> & { readonly process: Process | undefined }

/** Receives the events that a format parses. */
export interface EventSink {
  /**
   * Adds an event. The caller may reuse the object afterwards.
   * @param line the line on which the event begins, from 1
   * @throws FormatError if the event is inconsistent with the earlier ones
   */
  add(event: RawEvent, line: number): void
  /** Reports an ignored field. A format needs to report each field name only once. */
  unknownField(field: string, line: number): void
  /** Records a remark that does not affect the verdict. */
  note(text: string): void
  /** Marks the history as having no real-time order: the order of events across processes is only a guess. */
  forgetRealTime(): void
}

/** Quotes an untrusted value for an error message, truncated and on one line. */
export const excerpt = (value: unknown): string => truncate(JSON.stringify(value) ?? 'nothing', 60, 57)
