/**
 * What a format of histories is: it reads a source of bytes and gives events to a sink, each with the
 * line on which it begins. Errors are one line: file, place, what was found and what was expected.
 */
import type { EventInput, Process } from '../../checkers/core/history/history.ts'
import type { Source } from './source.ts'

/** The names that `--format` takes. */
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

/** The formats with sessions of register transactions. They have an initial state of their own, and no real time. */
export const sessionFormats: readonly FormatName[] = [
  'dbcop',
  'dbcop-json',
  'dbcop-text',
  'polysi',
  'cobra',
]

/** How a history is to be read. */
export interface ReadOptions {
  /** The format of the file; recognised from its beginning if absent. */
  readonly format?: FormatName
  /**
   * Whether every value is a pair [key value], as `jepsen.independent` writes it (formats of Jepsen);
   * told by the whole of the history if absent.
   */
  readonly independent?: boolean
  /**
   * `observe`: a compare-and-set that failed without an error tells that the value was another one, also in the
   * formats `edn` and `json`, where a failure otherwise only says that the operation did not happen.
   */
  readonly failedCas?: 'observe' | 'drop' | undefined
  /** Whether the times of the events are their order, and not the lines: for logs of several clients in one file. */
  readonly sortByTime?: boolean
  /** Whether the file is still being written: only whole lines count, and the history ends with `GROWING`. */
  readonly isGrowing?: boolean
  /** False if the order of the events of different processes means nothing. */
  readonly realTime?: boolean
}

export interface Format {
  readonly name: FormatName
  /** One line for help texts. */
  readonly summary: string
  /** Whether clocks may run backwards and keys be a part of the values, as Jepsen has it. */
  readonly jepsen: boolean
  /** Whether a file that begins like this is in this format. */
  recognises(head: string): boolean
  /** Reads the whole source. @throws FormatError with the place */
  read(source: Source, sink: Sink): void
}

/** An event as a file tells it: whose it is may be missing. */
export type RawEvent = Omit<EventInput, 'process'> & { readonly process: Process | undefined }

/** Where events go. */
export interface Sink {
  /**
   * Takes an event, which may be changed afterwards.
   * @param line where it begins, from 1
   * @throws FormatError when it cannot follow the ones before it
   */
  add(event: RawEvent, line: number): void
  /** Tells of a field that no reader looks at; once a name is enough. */
  unknownField(field: string, line: number): void
  /** Says something that changes nothing. */
  note(text: string): void
  /** Says that the order of the events of different processes is a guess. */
  forgetRealTime(): void
}

/** A piece of foreign text for an error message: quoted, short and on one line. */
export const excerpt = (text: string): string => short(JSON.stringify(text))

/** Text without line ends for an error message, cut off where it is long. */
export const short = (text: string): string => (text.length <= 60 ? text : `${text.slice(0, 57)}…`)
