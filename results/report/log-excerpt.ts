/**
 * The lines of a node's log that a page keeps: all of a short log; of a longer one the beginning and the end, lines
 * that sound like trouble, and what was printed around faults, changes of leader and the proofs.
 */
import { line } from './text.ts'

export interface LogLine {
  readonly node: string
  /** Its number in the part of the log that was read, from 1. */
  readonly number: number
  /** ns since the run began; absent for a line without a time. */
  readonly at?: number
  readonly text: string
  /** Present if it sounds like trouble. */
  readonly trouble?: true
}

export interface NodeLog {
  readonly node: string
  /** How many lines the log has, as far as it was read. */
  readonly total: number
  /** Bytes at the beginning that were not read. */
  readonly unreadBytes: number
  /** In their order; where numbers skip, lines were left out. */
  readonly lines: readonly LogLine[]
}

/** A stretch of time whose lines are kept first, ns. */
export type Span = readonly [from: number, to: number]

export interface ExcerptOptions {
  /** ISO 8601 wall-clock time at which the history's clock stood at zero. */
  readonly origin: string
  readonly spans: readonly Span[]
  readonly linesMax: number
}

const WIDTH_MAX = 600

/** How programs mark or describe trouble. */
const TROUBLE =
  /\b(errors?|fatal|panic\w*|fail(ed|ure|s)?|warn(ing)?|critical|exception|assert\w*|lost|refused)\b| [WEF] \| /i

/** Docker writes the wall-clock time before each line, a simulation the seconds of its own clock. */
const DOCKER_TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z /
const SIMULATED_TIME = /^(\d{1,9}\.\d{1,9}) /

/** O(characters). */
export const logExcerpt = (
  name: string,
  text: string,
  options: ExcerptOptions,
): Omit<NodeLog, 'unreadBytes'> => {
  const node = line(name, 40)
  const all = text === '' ? [] : text.replace(/\n$/, '').split('\n')
  const times = all.map((one) => timeOf(one, Date.parse(options.origin)))
  const lines = chooseLines(all, times, options).map((place): LogLine => {
    const at = times[place]
    const printed = all[place]!.replace(DOCKER_TIME, '').replace(SIMULATED_TIME, '')
    return {
      node,
      number: place + 1,
      text: line(printed, WIDTH_MAX),
      ...(at === undefined ? {} : { at }),
      ...(TROUBLE.test(printed.slice(0, WIDTH_MAX)) ? { trouble: true } : {}),
    }
  })
  return { node, total: all.length, lines }
}

/** The places of the lines to keep, in order. */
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
    // If there is no room for all, they are taken at equal distances.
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
