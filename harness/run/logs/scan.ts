/** Collects what the logs of one run show, as observations for its history. */
import { truncate } from '../../../checkers/shared/format.ts'
import type { LogLine, LogObservation, LogReport } from '../../../checkers/shared/log-events.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { mapStrings, sanitizeText } from '../../base/foreign-text.ts'
import { maskIds } from '../../base/mask-ids.ts'
import { addTokensIn, maskOutput } from '../../base/secrets.ts'
import type { LogPlan, Pattern } from './patterns.ts'
import { type FoundReport, LogReader } from './reader.ts'

/** Limits that keep a system from flooding the history and the reports. */
const MAX_FAILURES = 200
const MAX_ALARMS = 100
const MAX_TIMES = 20
const QUOTED_LINES = 30
const QUOTED_LENGTH = 400
const COLLECTED_LINES = 100_000
const COLLECTED_LENGTH = 2 ** 24

/** Secrets are masked before the cut, which could otherwise leave half of one. */
const quote = (text: string): string => truncate(sanitizeText(text), QUOTED_LENGTH)

const around = (text: string, match: string): string => {
  const at = text.indexOf(match)
  const isCutOff = at > QUOTED_LENGTH / 4 && text.length > QUOTED_LENGTH
  return truncate(isCutOff ? `…${text.slice(at - QUOTED_LENGTH / 4)}` : text, QUOTED_LENGTH)
}

type Tally = Omit<LogReport, 'count' | 'times'> & { count: number; readonly times: number[] }

interface Collection {
  readonly pattern: Pattern
  readonly lines: LogLine[]
  length: number
  isCutOff: boolean
}

export class LogScan {
  private lines = 0
  private readonly failures = new Map<string, Tally>()
  private readonly others = new Map<string, Tally>()
  private readonly gaps = new Set<string>()
  private readonly collections: readonly Collection[]

  constructor(
    private readonly plan: Pick<LogPlan, 'failOn' | 'ignore' | 'collect'>,
    private readonly judgesAssertions: boolean,
  ) {
    this.collections = plan.collect.map((pattern) => ({ pattern, lines: [], length: 0, isCutOff: false }))
  }

  /** Returns the reader for a node's output, or for one of its files. */
  open(node: string, file?: string): LogReader {
    const source = { node, ...omitUndefined({ file }) }
    return new LogReader({
      failOn: this.plan.failOn,
      judgesAssertions: this.judgesAssertions,
      onLine: (text, time) => {
        this.lines++
        addTokensIn(text)
        for (const one of this.collections) collect(one, { ...source, ...omitUndefined({ time }), text })
      },
      onReport: (report) => this.add(source, report),
    })
  }

  /** Records that some logs were not judged, so that the run is not taken for valid. */
  noteGap(reason: string): void {
    if (this.gaps.size < MAX_ALARMS) this.gaps.add(reason)
  }

  /** @param toRunTime converts the times that the readers have got */
  list(toRunTime: (time: number) => number): readonly LogObservation[] {
    const { failures, others, gaps, plan, lines } = this
    const reports = [...failures.values(), ...others.values()]
    const convert = ({ time, ...line }: LogLine): LogLine => ({
      ...line,
      ...(time !== undefined && { time: toRunTime(time) }),
    })
    return [
      // A later line may have shown that a word of a report is a token.
      ...mapStrings(reports, maskOutput).map((report) => ({ ...report, times: report.times.map(toRunTime) })),
      ...[...gaps].map((reason) => ({ kind: 'unread-log', reason }) as const),
      ...(plan.failOn.length > 0 ? [{ kind: 'log-scan', lines } as const] : []),
      ...this.collections.map(({ pattern, lines, isCutOff }) => {
        const tooMany = `more than ${COLLECTED_LINES} lines or ${COLLECTED_LENGTH} characters match ${pattern.name}`
        const sorted = lines.map(convert).sort((a, b) => (a.time ?? Number.MAX_VALUE) - (b.time ?? Number.MAX_VALUE))
        const gap = isCutOff ? tooMany : [...gaps][0]
        return {
          kind: 'log-lines',
          pattern: pattern.name,
          lines: gap ? [] : sorted,
          ...omitUndefined({ gap }),
        } as const
      }),
    ]
  }

  private add(source: Pick<LogReport, 'node' | 'file'>, report: FoundReport): void {
    const { type, message, place, time, text } = report
    const isIgnored = this.plan.ignore.some((one) => [text, ...report.lines].some((line) => one.find(line)))
    const isFailure = !isIgnored && type !== 'alarm' && type !== 'corruption'
    const tallies = isFailure ? this.failures : this.others
    const words = isIgnored ? '' : `${place} ${maskIds(around(message, report.match))}`
    const full = tallies.size >= (isFailure ? MAX_FAILURES : MAX_ALARMS)
    const own = JSON.stringify([source, type, isIgnored, words])
    const isBeyond = full && !tallies.has(own)
    if (isBeyond && isFailure) {
      this.noteGap(`the logs have over ${MAX_FAILURES} kinds of reports`)
      return
    }
    const key = isBeyond ? `${type} ${isIgnored}` : own
    const tally = tallies.getOrInsertComputed(key, () => describe(source, report, isIgnored))
    tally.count++
    if (time !== undefined) tally.times[Math.min(tally.times.length, MAX_TIMES - 1)] = time
  }
}

const describe = (source: Pick<LogReport, 'node' | 'file'>, report: FoundReport, isIgnored: boolean): Tally => {
  const { type, text, message, place, lines } = report
  const match = sanitizeText(report.match).slice(0, QUOTED_LENGTH / 2)
  const quoted = around(sanitizeText(text).trim(), match)
  return {
    kind: 'log-report',
    ...source,
    type,
    text: quoted,
    match,
    message: message === text ? quoted : quote(message),
    ...(place !== undefined && { place: quote(place) }),
    ...(lines.filter(Boolean).length > 1 && { lines: lines.filter(Boolean).slice(0, QUOTED_LINES).map(quote) }),
    count: 0,
    times: [],
    ...(isIgnored && { isIgnored }),
  }
}

const collect = (collection: Collection, line: LogLine): void => {
  if (collection.isCutOff || collection.pattern.find(line.text) === undefined) return
  // The line is a slice, which would keep a whole chunk of the log in memory.
  collection.lines.push({ ...line, text: structuredClone(line.text) })
  collection.length += line.text.length
  collection.isCutOff = collection.lines.length > COLLECTED_LINES || collection.length > COLLECTED_LENGTH
}
