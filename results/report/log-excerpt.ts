/**
 * Selects the lines of a node's log that go into the report. A short log is kept in full. A long log keeps, in order of
 * priority: its start and end, errors and warnings, and the lines around faults, leader changes and proofs.
 */
import { printableLine } from './text.ts'

export interface LogLine {
  readonly node: string
  /** The 1-based line number within the part of the log that was read. */
  readonly number: number
  /** ns since the run began; absent for a line without a time. */
  readonly at?: number
  readonly text: string
  /** Present if the line looks like an error or a warning. */
  readonly trouble?: true
}

export interface NodeLog {
  readonly node: string
  /** The number of lines that were read. */
  readonly total: number
  /** How many bytes at the start of the log were skipped because the log is too large. */
  readonly unreadBytes: number
  /** In log order. A gap in the line numbers marks omitted lines. */
  readonly lines: readonly LogLine[]
}

/** A time range, in ns, whose lines have priority. */
export type Span = readonly [from: number, to: number]

export interface ExcerptOptions {
  /** The wall-clock time, in ISO 8601, of the history's time zero. */
  readonly origin: string
  readonly spans: readonly Span[]
  readonly linesMax: number
}

const WIDTH_MAX = 600

/** Words and log-level markers that indicate an error or a warning. */
const TROUBLE =
  /\b(errors?|fatal|panic\w*|fail(ed|ure|s)?|warn(ing)?|critical|exception|assert\w*|lost|refused)\b| [WEF] \| /i

/** Docker prefixes each line with the wall-clock time; a simulation prefixes it with simulated seconds. */
const DOCKER_TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z /
const SIMULATED_TIME = /^(\d{1,9}\.\d{1,9}) /

/** Selects at most `linesMax` lines of one node's log. O(characters + lines × spans). */
export const logExcerpt = (name: string, text: string, options: ExcerptOptions): Omit<NodeLog, 'unreadBytes'> => {
  const node = printableLine(name, 40)
  const all = text === '' ? [] : text.replace(/\n$/, '').split('\n')
  const times = all.map((one) => timeOf(one, Date.parse(options.origin)))
  const lines = chooseLines(all, times, options).map((place): LogLine => {
    const at = times[place]
    const printed = all[place]!.replace(DOCKER_TIME, '').replace(SIMULATED_TIME, '')
    return {
      node,
      number: place + 1,
      text: printableLine(printed, WIDTH_MAX),
      ...(at === undefined ? {} : { at }),
      ...(TROUBLE.test(printed.slice(0, WIDTH_MAX)) ? { trouble: true } : {}),
    }
  })
  return { node, total: all.length, lines }
}

/** Returns the indexes of the lines to keep, in ascending order. */
const chooseLines = (
  all: readonly string[],
  times: readonly (number | undefined)[],
  { spans, linesMax }: ExcerptOptions,
): readonly number[] => {
  const places = [...all.keys()]
  if (all.length <= linesMax) return places
  const ends = Math.min(50, linesMax >> 2)
  const reasons = [
    (place: number) => place < ends || place >= all.length - ends,
    (place: number) => TROUBLE.test(all[place]!.slice(0, WIDTH_MAX)),
    (place: number) => spans.some(([from, to]) => times[place]! >= from && times[place]! <= to),
  ]
  const kept = new Set<number>()
  for (const isWanted of reasons) {
    const more = places.filter((place) => !kept.has(place) && isWanted(place))
    const room = Math.min(more.length, linesMax - kept.size)
    // If the lines do not all fit, take an evenly spaced sample.
    for (let n = 0; n < room; n++) kept.add(more[Math.floor((n * more.length) / room)]!)
  }
  return [...kept].sort((a, b) => a - b)
}

const timeOf = (text: string, origin: number): number | undefined => {
  const wall = DOCKER_TIME.exec(text)
  if (wall !== null) {
    const fraction = Number((wall[2] ?? '').padEnd(9, '0'))
    const ns = (Date.parse(`${wall[1]}Z`) - origin) * 1e6 + fraction
    return Number.isFinite(ns) ? ns : undefined
  }
  const simulated = SIMULATED_TIME.exec(text)
  return simulated === null ? undefined : Math.round(Number(simulated[1]) * 1e9)
}
