/** Finds the reports, the user's patterns and the alarming lines in one log, in linear time and bounded memory. */
import { stripVTControlCharacters } from 'node:util'
import { ExceptionReader, readJsonException } from '../../../checkers/shared/exceptions.ts'
import {
  findReportPlace,
  findReportStart,
  findRustAssertion,
  REPORT_END,
  REPORT_PART,
  REPORT_WORDS,
  type ReportStart,
  RUST_PANIC,
} from '../../../checkers/shared/log-formats.ts'
import { findAlarm } from '../../../checkers/shared/log-patterns.ts'
import type { Pattern } from './patterns.ts'

export interface FoundReport extends ReportStart {
  /** The line that has `match`. */
  readonly text: string
  /** All lines of the report. */
  readonly lines: readonly string[]
  readonly time: number | undefined
}

export interface ReaderSettings {
  readonly failOn: readonly Pattern[]
  /** Otherwise a failed assertion is only alarming. */
  readonly judgesAssertions: boolean
  onLine(text: string, time: number | undefined): void
  onReport(report: FoundReport): void
}

/** A longer line is read in pieces. Each begins with the end of the one before it, because a match may lie there. */
const PIECE = 2 ** 20
const PIECE_OVERLAP = 2 ** 12
/** schism's own patterns backtrack, so they get a long line in windows, which overlap by half. */
const WINDOW = 2000
const MAX_REPORT_LINES = 500
const PYTHON_FRAME_LINES = 6
/** Other threads may print this many lines in a row into the middle of a sanitizer's report. */
const MAX_STRAY_LINES = 20

const findInWindows = <T>(line: string, find: (window: string) => T | undefined): T | undefined => {
  if (line.length <= WINDOW) return find(line)
  const quote = line.indexOf('"')
  for (let at = 0; at < line.length - WINDOW / 2; at += WINDOW / 2) {
    // A window must not seem to begin or end the line, or to lie outside its quotes.
    const before = at === 0 ? '' : quote >= 0 && quote < at ? '"' : '…'
    const found = find(`${before}${line.slice(at, at + WINDOW)}${at + WINDOW < line.length ? '…' : ''}`)
    if (found !== undefined) return found
  }
  return undefined
}

interface OpenReport {
  start: ReportStart
  text: string
  readonly lines: string[]
  /** The index of its first line in `lines`. */
  readonly at: number
  readonly time: number | undefined
  strayLines: number
}

export class LogReader {
  private unfinished = ''
  private time: number | undefined
  private open: OpenReport | undefined
  private readonly exceptions = new ExceptionReader()
  /** The indented lines before this one. */
  private indented: string[] = []

  constructor(private readonly settings: ReaderSettings) {}

  /** @param text any part of the log, with its line feeds */
  write(text: string, time?: number): void {
    this.time = time
    const lines = text.split('\n')
    lines[0] = this.unfinished + lines[0]
    this.unfinished = lines.pop()!
    for (const line of lines) this.readLine(this.readPieces(line))
    this.unfinished = this.readPieces(this.unfinished)
  }

  end(): void {
    if (this.unfinished !== '') this.write('\n', this.time)
    this.close()
  }

  /** Reads all pieces but the last, and returns that. */
  private readPieces(line: string): string {
    let at = 0
    for (; line.length - at > PIECE; at += PIECE - PIECE_OVERLAP) this.readLine(line.slice(at, at + PIECE))
    return line.slice(at)
  }

  private readLine(printed: string): void {
    const line = (printed.includes('\x1b') ? stripVTControlCharacters(printed) : printed).trimEnd()
    const head = line.slice(0, WINDOW)
    this.settings.onLine(line, this.time)
    const exception = this.exceptions.read(head)
    if (!this.begin(line) && !this.extend(line, head)) this.judgeAlone(line, exception?.isUncaught && exception.text)
    if (head.startsWith(' ')) this.indented = [...this.indented.slice(1 - PYTHON_FRAME_LINES), head]
    else if (this.indented.length > 0) this.indented = []
  }

  /** Returns whether the line begins a report. */
  private begin(line: string): boolean {
    if (!REPORT_WORDS.test(line)) return false
    const { open, time } = this
    const head = line.slice(0, WINDOW)
    const ofRust = open?.start.type === 'alarm' ? findRustAssertion(open.lines[0]!, head) : undefined
    const start = ofRust ?? findInWindows(readJsonException(line) ?? line, findReportStart)
    if (start?.type === 'assertion' && !this.settings.judgesAssertions) return false
    if (ofRust !== undefined) {
      Object.assign(open!, { start: ofRust, text: line }).lines.push(head)
      return true
    }
    const isRustPanic = RUST_PANIC.test(head) && !this.findPattern(line)
    if (start === undefined && !isRustPanic) return false
    this.close()
    const frames = /^[ |]*AssertionError/.test(head) ? this.indented : []
    const begun = start ?? { type: 'alarm', match: 'panicked at', message: 'panic' }
    this.open = { start: begun, text: line, lines: [...frames, head], at: frames.length, time, strayLines: 0 }
    return true
  }

  /** Adds the line to the open report if it is a part of it. Returns whether that explains the line. */
  private extend(line: string, head: string): boolean {
    const { open } = this
    if (open === undefined) return false
    const { type } = open.start
    const isOfSanitizer = type === 'sanitizer' || type === 'data-race'
    if (type === 'alarm' || !REPORT_PART.test(head)) {
      if (type === 'alarm') open.text += ` ${line}`
      if (!isOfSanitizer || open.start.place !== undefined || ++open.strayLines > MAX_STRAY_LINES) this.close()
      return false
    }
    open.strayLines = 0
    if (open.lines.length < MAX_REPORT_LINES) open.lines.push(head)
    if (REPORT_END.test(head)) this.close()
    // A report may be ignored or excused, and must not take a line of the user's patterns with it.
    return !this.findPattern(line)
  }

  private findPattern(line: string): ReportStart | undefined {
    for (const pattern of this.settings.failOn) {
      const found = pattern.find(line)
      if (found !== undefined) return { type: 'pattern', match: found.match, message: line }
    }
    return undefined
  }

  /** @param uncaught the exception that this line shows to be uncaught */
  private judgeAlone(line: string, uncaught: string | false | undefined): void {
    const own = this.findPattern(line)
    const text = (own === undefined && uncaught) || line
    const alarm = own || uncaught ? undefined : findInWindows(line, findAlarm)
    const start: ReportStart | undefined = uncaught
      ? (own ?? { type: 'alarm', match: text, message: 'uncaught-exception' })
      : alarm
        ? { type: alarm.name === 'corruption' ? 'corruption' : 'alarm', match: alarm.match, message: alarm.name }
        : own
    if (start !== undefined) this.settings.onReport({ ...start, text, lines: [text], time: this.time })
  }

  private close(): void {
    if (this.open === undefined) return
    const { start, text, lines, at, time } = this.open
    this.open = undefined
    const place = start.type === 'alarm' ? undefined : findReportPlace(start, lines, at)
    // A bare `assert` of Python has no message, so its source line stands in.
    const source = lines.slice(0, at).findLast((line) => /^[ |]*assert /.test(line))
    const message = start.message === 'AssertionError' && source ? source.replace(/^[ |]*/, '') : start.message
    this.settings.onReport({ ...start, message, place, text, lines, time })
  }
}
