/**
 * Turns the events of a file into a history: orders them and fills in what the file omits. Events are ordered by line,
 * or by time with `--sort-by-time`. Missing data is filled in conservatively, so that it adds no ordering constraints:
 * an operation without a process gets its own, and an operation without an invocation begins right after its process's
 * previous operation.
 *
 * `jepsen.independent` wraps every value in a pair [key value]. A history is split into independent keys only if every
 * client event has such a pair ([key [from to]] for a compare-and-set) and at least one of them cannot be a plain
 * value: an invocation [key nil], a compare-and-set, or an insert into one of two tables.
 */

import { type EventInput, type History, HistoryBuilder, HistoryError } from '../../checkers/core/history/history.ts'
import { primitive } from '../../checkers/core/model.ts'
import { RUN_IN_PROGRESS_EVENT } from '../../checkers/shared/quiescence.ts'
import { type EventSink, excerpt, type RawEvent, type ReadOptions } from './format.ts'
import { FormatError } from './format-error.ts'
import { isPair, splitKeyValue } from './jepsen.ts'
import { interleave } from './sessions.ts'

interface HeldEvent {
  readonly event: RawEvent
  readonly line: number
}

export class HistoryAssembler implements EventSink {
  private readonly builder = new HistoryBuilder()
  private readonly notes: string[] = []
  private readonly unknownFields = new Set<string>()
  private index = -1
  private time = -1
  /** Whether any event had a time. If none has, positions serve as times. */
  private hasTimes = false
  private firstBackwardsLine: number | undefined
  /** Whether every client value so far is a pair. */
  private hasOnlyPairs = true
  /** Whether some pair can only be read as [key value], and not as a plain value. */
  private hasKeyValuePair = false
  /** Whether a pair began with null. That rules out independent keys, unless the user asks for them. */
  private hasNullKey = false
  /** Events buffered until the end of the file; undefined while events are streamed. */
  private kept: HeldEvent[] | undefined
  /** Whether a client event has been seen yet. */
  private hasClientEvent = false
  private readonly missingProcesses = new MissingProcesses()
  private hasProcessIds = false
  private hasRealTime = true

  /** @param jepsen true for Jepsen's formats, in which times may run backwards and values may be [key value] pairs */
  constructor(
    private readonly name: string,
    private readonly options: ReadOptions,
    private readonly jepsen: boolean,
  ) {
    if (options.sortByTime === true || options.realTime === false) this.kept = []
  }

  add(event: RawEvent, line: number): void {
    // If the first client event is a completion, the file may have no invocations at all.
    if (!this.hasClientEvent && event.process !== 'nemesis') {
      this.hasClientEvent = true
      if (event.type !== 'invoke') this.kept ??= []
    }
    if (this.kept === undefined) this.take(event, line)
    else this.kept.push({ event: { ...event }, line })
  }

  unknownField(field: string, line: number): void {
    if (this.unknownFields.has(field)) return
    this.unknownFields.add(field)
    this.note(`${this.name}:${line}: field ${excerpt(field)} is not known and was left out`)
  }

  note(text: string): void {
    this.notes.push(text)
  }

  forgetRealTime(): void {
    this.hasRealTime = false
    this.kept = undefined
  }

  /**
   * Builds the history; call it after the last event.
   * @throws FormatError if independent keys were requested but are absent
   */
  end(): { readonly history: History; readonly notes: readonly string[] } {
    const { name, options, kept } = this
    if (kept !== undefined && options.isGrowing === true)
      throw new FormatError(
        `${name}: the first operation has no invocation: expected invocations in a growing history, because a later line could come first`,
      )
    if (kept !== undefined) this.release(kept)
    if (this.firstBackwardsLine !== undefined)
      this.note(
        `${name}:${this.firstBackwardsLine}: times run backwards: the order of the lines counts (--sort-by-time)`,
      )
    if (options.independent === true && !this.hasOnlyPairs)
      throw new FormatError(`${name}: not every value is [key value]: expected an independent history`)
    const keyed = this.hasOnlyPairs && this.hasKeyValuePair && !this.hasNullKey
    const told = this.jepsen && keyed && options.independent === undefined
    if (told) this.note(`${name}: every value is [key value]: taken for independent keys (--no-independent)`)
    if (told || options.independent === true) this.builder.separate(splitKeyValue)
    if (this.jepsen && options.failedCas !== 'observe') this.builder.explainFailures()
    if (options.isGrowing === true) this.markAsGrowing()
    const history = this.builder.build()
    history.hasRealTime = this.hasRealTime && options.realTime !== false
    return { history, notes: this.notes }
  }

  private markAsGrowing(): void {
    const { length, timed, columns } = this.builder.build()
    const index = (columns.index.at(-1) ?? -1) + 1
    this.builder.add({
      ...RUN_IN_PROGRESS_EVENT,
      index,
      time: timed ? columns.time.at(-1)! : length,
    })
  }

  private release(kept: readonly HeldEvent[]): void {
    const sorted = this.options.sortByTime === true ? this.sorted(kept) : kept
    const complete = sorted.some(({ event }) => event.type === 'invoke' && event.process !== 'nemesis')
    if (!complete)
      this.note(
        `${this.name}: no invocations: an operation may have begun at any time since the one before it of its process`,
      )
    const isGuessed = this.options.realTime === false
    const ordered = isGuessed ? guessOrder(sorted) : sorted
    const renumbered = !complete || isGuessed || this.options.sortByTime === true
    for (const { event, line } of complete ? ordered : withInvocations(ordered)) {
      const { index: _, ...rest } = event
      this.take(renumbered ? rest : event, line)
    }
  }

  /**
   * Sorts events by time. Ties are broken so that operations that may have overlapped do overlap: invocations come
   * first, as far as each process's own order allows.
   *
   * Among events with the same time, each gets the smallest turn after its process's previous event: even for an
   * invocation, odd for a completion. If process 0 has `ok, invoke` (turns 1, 2) and process 1 has `invoke, ok` (turns
   * 0, 1), the order is 1 invoke, 0 ok, 1 ok, 0 invoke. O(n log n) for n events.
   */
  private sorted(kept: readonly HeldEvent[]): readonly HeldEvent[] {
    for (const { event, line } of kept)
      if (event.time === undefined)
        throw new FormatError(`${this.name}:${line}: no field "time": expected one to sort by`, line)
    const byTime = kept.toSorted((a, b) => a.event.time! - b.event.time!)
    const last = new Map<unknown, { readonly time: number; readonly turn: number }>()
    const turns = new Map<HeldEvent, number>()
    for (const one of byTime) {
      const { process, time, type } = one.event
      const before = last.get(process)
      const own = type === 'invoke' ? 0 : 1
      const least = before?.time === time ? before!.turn + 1 : 0
      const turn = least + ((least + own) % 2)
      last.set(process, { time: time!, turn })
      turns.set(one, turn)
    }
    return byTime.toSorted((a, b) => a.event.time! - b.event.time! || turns.get(a)! - turns.get(b)!)
  }

  private take(event: RawEvent, line: number): void {
    const process = event.process ?? this.processOf(event, line)
    if (event.process !== undefined && process !== 'nemesis') this.hasProcessIds = true
    if (this.hasOnlyPairs && process !== 'nemesis') this.inspectValue(event)
    if (!this.jepsen) {
      this.append(event.process === undefined ? { ...event, process } : (event as EventInput), line)
      this.time = event.time ?? this.time
      return
    }
    // Clamp times that run backwards. An event without an index or time goes right after the previous event.
    const { index = this.index + 1, time = this.hasTimes ? this.time : this.time + 1 } = event
    if (time < this.time) this.firstBackwardsLine ??= line
    this.hasTimes ||= event.time !== undefined
    this.index = index
    this.time = Math.max(this.time, time)
    if (event.process !== undefined && event.index === index && event.time === this.time)
      this.append(event as EventInput, line)
    else this.append({ ...event, process, index, time: Math.max(0, this.time) }, line)
  }

  private append(event: EventInput, line: number): void {
    try {
      this.builder.add(event)
    } catch (error) {
      if (error instanceof HistoryError)
        throw new FormatError(
          `${this.name}:${line}: ${error.message}${event.time! < this.time ? ' (--sort-by-time)' : ''}`,
        )
      throw error
    }
  }

  private processOf(event: RawEvent, line: number): number {
    const process = this.hasProcessIds ? undefined : this.missingProcesses.process(event)
    if (process !== undefined) return process
    const why = this.hasProcessIds ? 'as other events have' : `for it may complete any of several operations ${event.f}`
    throw new FormatError(`${this.name}:${line}: no field "process": expected one, ${why}`, line)
  }

  private inspectValue({ f, type, key, value }: RawEvent): void {
    const inner = isPair(value) ? value[1] : undefined
    const isList = Array.isArray(inner) && inner.length >= 2
    if (key !== undefined || !isPair(value) || (f === 'cas' && !isList)) this.hasOnlyPairs = false
    // Null counts as a key only if the user asks for independent keys. [nil nil] is usually a read of a two-part value.
    else if (value[0] === null) this.hasNullKey = true
    // A compare-and-set of two lists is ambiguous (no key, or a list as the key), so other events must decide.
    else if (f === 'cas') this.hasKeyValuePair ||= !Array.isArray(value[0])
    else if (type === 'invoke' && (inner === null || isRow(f, inner))) this.hasKeyValuePair = true
  }
}

/**
 * Whether an operation inserts a row into one of two tables: `[id nil]` or `[nil id]`, as Jepsen's `adya.g2` has it.
 */
const isRow = (f: string, value: unknown): boolean =>
  f === 'insert' && isPair(value) && (value[0] === null) !== (value[1] === null)

/** Assigns a new process ID to each operation that lacks one, because the operation's client is unknown. */
class MissingProcesses {
  private readonly open: (RawEvent & { readonly process: number })[] = []
  private next = 0

  /**
   * Returns the process ID for an event; undefined if the event is a completion that matches several open invocations.
   */
  process(event: RawEvent): number | undefined {
    if (event.type === 'invoke') {
      this.open.push({ ...event, process: this.next })
      return this.next++
    }
    const alike = this.open.filter(({ f, key }) => f === event.f && key === event.key)
    const [one, ...others] =
      alike.length < 2 ? alike : alike.filter(({ value }) => primitive(value) === primitive(event.value))
    // The history builder will reject this completion, which has no invocation.
    if (alike.length === 0) return this.next
    if (one === undefined || others.length > 0) return undefined
    this.open.splice(this.open.indexOf(one), 1)
    return one.process
  }
}

/**
 * Drops the times. If the file lists one process after another, interleaves them; otherwise the file's order is the
 * better guess.
 */
const guessOrder = (events: readonly HeldEvent[]): readonly HeldEvent[] => {
  const untimed = events.map(({ event: { time: _, ...event }, line }) => ({ event, line }))
  const sessions: HeldEvent[][][] = []
  const seen = new Set<unknown>()
  let last: RawEvent | undefined
  for (const one of untimed) {
    const { process } = one.event
    const isNew = last === undefined || last.process !== process
    if (process === undefined || (isNew && seen.has(process))) return untimed
    seen.add(process)
    if (isNew) sessions.push([])
    const operations = sessions.at(-1)!
    if (isNew || last!.type !== 'invoke') operations.push([])
    operations.at(-1)!.push(one)
    last = one.event
  }
  return interleave(sessions).flat()
}

/** Adds the missing invocation to each completion, as early as its process's order allows. */
const withInvocations = (completions: readonly HeldEvent[]): readonly HeldEvent[] => {
  const named = completions.flatMap(({ event }) => Number(event.process ?? -1) || 0)
  const free = named.reduce((most, one) => Math.max(most, one), -1) + 1
  const clients = completions.map(({ event, line }, place): HeldEvent => {
    const process = event.process ?? free + place
    return { event: { ...event, process }, line }
  })
  const next = new Map<unknown, HeldEvent>()
  const behind = clients.toReversed().map((one) => {
    const { process } = one.event
    const following = process === 'nemesis' ? undefined : next.get(process)
    if (process !== 'nemesis') next.set(process, one)
    return following
  })
  const invocation = ({ event, line }: HeldEvent, time: number | undefined): HeldEvent => {
    const { error: _, time: __, servedBy: ___, ...rest } = event
    const { f, type, value } = event
    // The third item of a completed compare-and-set is the value that it saw.
    const hasSeen = f === 'cas' && type !== 'info' && Array.isArray(value) && value.length === 3
    const asked = hasSeen && { value: value.slice(0, 2) }
    return {
      event: { ...rest, ...asked, type: 'invoke', ...(time !== undefined && { time }) },
      line,
    }
  }
  const first = clients.filter((one) => next.get(one.event.process) === one)
  const start = clients[0]?.event.time
  return [
    ...first.map((one) => invocation(one, start)),
    ...clients.flatMap((one, place) => {
      const following = behind[clients.length - 1 - place]
      return following === undefined ? [one] : [one, invocation(following, one.event.time)]
    }),
  ]
}
