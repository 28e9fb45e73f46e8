/**
 * Formats with one event per line. The last line may be truncated if the writer was killed, so an unreadable last line
 * without a newline is dropped with a note. Any other malformed line is an error.
 */
import type { EventSink, HistoryFormat, RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'
import type { ByteSource } from './source.ts'

export interface LineFormat extends Omit<HistoryFormat, 'read'> {
  /**
   * Parses one line; undefined if the line is not an event.
   * @throws FormatError with what was found and what was expected; the caller adds the location
   */
  event(line: string): RawEvent | undefined
}

/** Builds a format from a parser for single lines. */
export const lineFormat = ({ event, ...format }: LineFormat): HistoryFormat => ({
  ...format,
  read: (source, sink) => readLines(source, sink, event),
})

/**
 * Reads a source line by line.
 * @param fast an optional fast path that consumes as many lines as it can; `event` parses the lines that it leaves
 */
export const readLines = (source: ByteSource, sink: EventSink, event: LineFormat['event'], fast?: () => void): void => {
  for (;;) {
    fast?.()
    const newline = source.bytes.indexOf(NEWLINE, source.at)
    if (newline >= 0 && newline < source.end) {
      take(source, sink, parse(source, newline, event))
      source.newline(newline)
    } else if (!source.readMore()) break
  }
  let last: RawEvent | undefined
  try {
    last = event(source.text(source.at, source.end))
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    sink.note(`${source.name}:${source.line}: the last line is cut off and was left out`)
  }
  take(source, sink, last)
}

const NEWLINE = 10

const take = (source: ByteSource, sink: EventSink, event: RawEvent | undefined): void => {
  if (event !== undefined) sink.add(event, source.line)
}

const parse = (source: ByteSource, end: number, event: LineFormat['event']): RawEvent | undefined => {
  try {
    return event(source.text(source.at, end))
  } catch (error) {
    if (error instanceof FormatError)
      throw new FormatError(`${source.name}:${source.line}: ${error.message}`, source.line)
    throw error
  }
}
