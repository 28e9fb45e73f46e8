/**
 * Reads Jepsen's `history.edn`: one map per event, either at the top level or all in one vector or list. Comments,
 * discarded forms and records (`#jepsen.history.Op{…}`) may appear anywhere.
 */
import { EdnParser, INCOMPLETE_FORM } from './edn-parser.ts'
import type { EventSink, HistoryFormat, RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'
import { type EventFields, eventFieldNames, toEvent } from './jepsen.ts'
import { toByte } from './scan.ts'
import type { ByteSource } from './source.ts'

export const edn: HistoryFormat = {
  name: 'edn',
  summary: "Jepsen's history.edn: maps {:type :invoke, :process 0, :f :read, …}",
  jepsen: true,
  recognises: (head) => /^[\s,]*(?:[[(][\s,]*)?(?:[#^']|\{[\s,]*(?:[:#^]|$))/.test(head.replaceAll(/;[^\n]*/g, '')),
  read: (source, sink) => new Reader(source, sink).read(),
}

const NEWLINE = 10
const SEMICOLON = toByte(';')
/** The first bytes of a discarded form, a tag, metadata or a quote. */
const prefixes = new Set([toByte('#'), toByte('^'), toByte("'")])
const OPEN_MAP = toByte('{')
const brackets = new Map([
  [toByte('['), toByte(']')],
  [toByte('('), toByte(')')],
])

class Reader {
  private readonly parser = new EdnParser()
  /**
   * Whether the reader is before, within or behind the list that encloses the events; `bare` if there is no such list.
   */
  private state: 'before' | 'bare' | 'within' | 'behind' = 'before'
  /** The closing bracket of the enclosing vector or list. */
  private close: number | undefined
  /** True after a prefix (a tag, metadata or a quote) has been read, until the form that it applies to is read. */
  private isPrefixed = false

  constructor(
    private readonly source: ByteSource,
    private readonly sink: EventSink,
  ) {}

  read(): void {
    const { source } = this
    for (let first = this.next(); first !== undefined; first = this.next()) {
      const close = this.state === 'before' ? brackets.get(first) : undefined
      if (prefixes.has(first)) {
        if (!this.parse(this.prefix)) return
      } else if (this.state === 'behind') throw this.unexpected('the end of the file')
      else if (close !== undefined) {
        this.state = 'within'
        this.close = close
        this.isPrefixed = false
        source.at++
      } else if (first === this.close && !this.isPrefixed) {
        this.state = 'behind'
        source.at++
      } else if (first !== OPEN_MAP) throw this.unexpected('a map')
      else if (!this.parse(this.event)) return
    }
    if (this.state === 'within') throw this.unclosed()
    if (this.isPrefixed) throw source.error(source.at, 'found the end of the file: expected a map')
  }

  private unexpected(expected: string): FormatError {
    const { source } = this
    return source.error(source.at, `found ${source.excerptAt(source.at)}: expected ${expected}`)
  }

  /** Skips white space and comments, and returns the next byte; undefined at the end of the file. */
  private next(): number | undefined {
    const { source } = this
    for (;;) {
      const one = source.bytes[source.at]!
      if (one === NEWLINE) source.newline(source.at)
      else if (one === 32 || one === 44 || (one >= 9 && one <= 13)) source.at++
      else if (one === SEMICOLON) this.comment()
      else if (source.at < source.end) return one
      else if (!source.readMore()) return undefined
    }
  }

  private comment(): void {
    const { source } = this
    for (;;) {
      const newline = source.bytes.indexOf(NEWLINE, source.at)
      if (newline >= 0 && newline < source.end) {
        source.newline(newline)
        return
      }
      source.at = source.end
      if (!source.readMore()) return
    }
  }

  /**
   * Runs `piece`, and retries it with more input if the buffer ends. Returns false if the file is truncated inside it.
   */
  private parse(piece: (this: Reader) => void): boolean {
    const { source, parser } = this
    for (;;)
      try {
        parser.begin(source)
        piece.call(this)
        if (parser.lines) source.advance(parser.at)
        else source.at = parser.at
        return true
      } catch (error) {
        if (error !== INCOMPLETE_FORM) throw error
        if (!source.readMore()) return this.handleTruncation()
      }
  }

  private prefix(): void {
    if (this.parser.skipPrefix()) this.isPrefixed = true
  }

  private event(): void {
    if (this.state === 'before') this.state = 'bare'
    this.isPrefixed = false
    const { source, parser, sink } = this
    const { at, line } = source
    const map: EventFields = {}
    parser.at++
    for (let name = parser.nextField(); name !== undefined; name = parser.nextField())
      if (!eventFieldNames.has(name)) {
        parser.skipValue()
        sink.unknownField(name, line)
      } else if (map[name as keyof EventFields] !== undefined)
        throw source.error(at, `field "${name}" twice: expected every key once`)
      else
        map[name as keyof EventFields] =
          name === 'error' || name === 'exception' ? parser.lenientValue() : parser.value()
    let event: RawEvent
    try {
      event = toEvent(map)
    } catch (error) {
      if (error instanceof FormatError) throw source.error(at, error.message)
      throw error
    }
    sink.add(event, line)
  }

  /**
   * Handles a file that ends inside a form. A truncated last line is dropped with a note; anything else is an error.
   */
  private handleTruncation(): boolean {
    const { source, sink } = this
    const newline = source.bytes.indexOf(NEWLINE, source.at)
    if (this.state === 'within' || (newline >= 0 && newline < source.end)) throw this.unclosed()
    sink.note(`${source.name}:${source.line}: the last line is cut off and was left out`)
    return false
  }

  private unclosed(): FormatError {
    const { source } = this
    return source.at < source.end
      ? source.error(source.at, `${source.excerptAt(source.at)} is never closed: expected an event`)
      : source.error(
          source.at,
          `found the end of the file: expected ${JSON.stringify(String.fromCharCode(this.close!))}`,
        )
  }
}
