/**
 * Coverage of a run: which message types reached nodes under which active faults. An election during a partition is a
 * different situation than one without faults. A hunt that finds no new situations has exhausted its random choices.
 */
import type { History, HistoryEvent } from '../../checkers/core/history/history.ts'
import { type FaultRecord, findObservations, type Observation } from '../../checkers/shared/fault-events.ts'
import type { ExpectedAssertion } from '../../results/contracts/assertions.ts'
import type { LogLine } from '../../results/report/log-excerpt.ts'

/** Separates the sorted names of active faults from the message type. */
const SEPARATOR = ': '

const kindOfAssertion = (message: string): string => `assertion, ${message}`

export class SituationCoverage {
  private readonly activeFaults = new Map<number, string>()
  /** Active faults → message types received meanwhile. */
  private readonly seen = new Map<string, Set<string>>()
  private current = new Set<string>()

  constructor() {
    this.updateCurrent()
  }

  /** Handles an event of the history: a fault that took effect or was healed. */
  handleEvent({ process, f, type, value }: HistoryEvent): void {
    if (process !== 'nemesis' || f === 'observe') return
    const record = value as FaultRecord
    if (record.phase === 'injected' && type === 'ok') this.activeFaults.set(record.episode, f)
    else if (record.phase === 'healed') this.activeFaults.delete(record.episode)
    else return
    this.updateCurrent()
  }

  /** Records that a node received a message of this type. */
  recordMessage(kind: string): void {
    this.current.add(kind)
  }

  /** Records that a node reached a `sometimes` or `reachable` assertion. */
  recordAssertion(message: string): void {
    this.current.add(kindOfAssertion(message))
  }

  /** All situations, as `kill+partition: request-vote`. */
  list(): readonly string[] {
    return [...this.seen].flatMap(([faults, kinds]) => [...kinds].map((kind) => `${faults}${SEPARATOR}${kind}`))
  }

  private updateCurrent(): void {
    const faults = [...new Set(this.activeFaults.values())].toSorted().join('+') || 'no fault'
    this.current = this.seen.getOrInsert(faults, new Set())
  }
}

/** The message type of a situation. */
export const parseMessageKind = (situation: string): string =>
  situation.slice(situation.indexOf(SEPARATOR) + SEPARATOR.length)

/** The active faults of a situation; empty for `no fault`. */
export const parseActiveFaults = (situation: string): readonly string[] => {
  const text = situation.slice(0, situation.indexOf(SEPARATOR))
  return text === 'no fault' ? [] : text.split('+')
}

/**
 * Lists the situations of a real system. schism cannot see its messages, so it uses operation outcomes, error types,
 * leader changes, log warnings and reached assertions instead.
 */
export const listSituations = (
  history: History,
  lines: readonly LogLine[],
  assertions: readonly ExpectedAssertion[] = [],
): readonly string[] => {
  const situations = new SituationCoverage()
  const begun = findObservations(history, 'phase')[0]?.time ?? 0
  const warnings = lines.flatMap((line) =>
    line.trouble && line.at !== undefined ? [{ at: line.at, kind: kindOfLine(line) }] : [],
  )
  const reached = assertions.flatMap(({ message, atMs }) =>
    atMs === undefined ? [] : [{ at: begun + atMs * 1e6, kind: kindOfAssertion(message) }],
  )
  const marks = [...warnings, ...reached].toSorted((a, b) => b.at - a.at)
  let leaders: string | undefined
  for (const event of history) {
    while (marks.length > 0 && marks.at(-1)!.at <= event.time) situations.recordMessage(marks.pop()!.kind)
    situations.handleEvent(event)
    const primaries = readPrimaries(event)
    if (primaries === undefined) {
      if (event.process !== 'nemesis' && event.type !== 'invoke') situations.recordMessage(kindOf(event))
    } else if (primaries !== '') {
      if (leaders !== undefined && leaders !== primaries) situations.recordMessage('leader change')
      leaders = primaries
    }
  }
  // The last records of an SDK are read after the last event.
  for (const mark of marks) if (reached.includes(mark)) situations.recordMessage(mark.kind)
  return situations.list()
}

const readPrimaries = ({ process, f, value }: HistoryEvent): string | undefined => {
  if (process !== 'nemesis' || f !== 'observe') return undefined
  const observation = value as Observation
  return observation.kind === 'primaries' ? observation.primaries.join() : undefined
}

/**
 * Classifies a log line by its first twelve words. Words with digits are skipped, because times, addresses and ids
 * vary.
 */
const kindOfLine = ({ text }: LogLine): string => `log, ${(text.match(/\b[a-z]{3,}\b/gi) ?? []).slice(0, 12).join(' ')}`

/** An operation's outcome and error type, without addresses, numbers and details. */
const kindOf = ({ type, error }: HistoryEvent): string =>
  error === undefined
    ? type
    : `${type}, ${error
        .replaceAll(/\S*\d\S*/g, '#')
        .split(/[:;(\n]/)[0]!
        .trim()
        .slice(0, 60)}`
