/**
 * Histories, as in Jepsen. A history is a list of events. A client operation is an invocation and at most one
 * completion: `ok` took effect, `fail` did not, and `info` is indeterminate. An operation that never completes is
 * indeterminate too.
 *
 * A `History` is stored in columns (typed arrays, interned keys, each invocation paired with its completion once), so
 * that millions of events are cheap. It is always well-formed: `HistoryBuilder.add` rejects an event that breaks a
 * rule, and names the rule.
 */

import { internKey } from '../maps.ts'
import type { Call, EventInput, HistoryEvent, Operation, OpType } from './events.ts'
import type { Key } from './micro-operations.ts'
import { type NameColumn, NameColumnBuilder } from './names.ts'
import { growArray, NONE } from './typed-arrays.ts'
import { ValueColumn } from './values.ts'

export type { Call, EventInput, HistoryEvent, Operation, OpType, Process } from './events.ts'

/** Thrown for an event that makes a history ill-formed. `message` says what was found and what was expected. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError'
}

/** The placeholder error of a failed operation for which the history records no reason. */
export const NO_REASON_GIVEN = 'no reason given'

/** Event types as stored in the `type` column. */
export const INVOKE = 0
export const OK = 1
export const FAIL = 2
export const INFO = 3
const typeNames: readonly OpType[] = ['invoke', 'ok', 'fail', 'info']
const typeCodes: Readonly<Record<string, number>> = {
  invoke: INVOKE,
  ok: OK,
  fail: FAIL,
  info: INFO,
}

/** The process code of the nemesis in the `process` column. */
export const NEMESIS = -1
export { type Key, NONE }

/** The columns of a history; each has one entry per event. */
export interface Columns {
  readonly index: Float64Array
  readonly time: Float64Array
  readonly type: Uint8Array
  readonly process: Int32Array
  /** Index into `fs`. */
  readonly f: Uint16Array
  /** Index into `keys`, or NONE. */
  readonly key: Int32Array
  /**
   * Position of the matching invocation or completion; NONE for an invocation that never completed, and for nemesis
   * events.
   */
  readonly partner: Int32Array
  readonly value: ValueColumn
}

/** The events of a run, as checkers receive them. Iterate with `operations()`, and build one with `History.from`. */
export class History<C extends Call = Call> implements Iterable<HistoryEvent<C>> {
  private hasTimes: boolean | undefined
  /**
   * False if events are ordered only within each process. Checkers ignore this flag: the caller must not run a
   * real-time checker on such a history.
   */
  hasRealTime = true

  constructor(
    readonly length: number,
    readonly columns: Columns,
    readonly fs: readonly string[],
    readonly keys: readonly Key[],
    private readonly node: NameColumn,
    /** The `servedBy` field of each event. */
    readonly servedBy: NameColumn,
    private readonly errors: ReadonlyMap<number, string>,
  ) {}

  /** The names in the `node` fields of all events. A subhistory shares this list with the full history. */
  get nodeNames(): readonly string[] {
    return this.node.names
  }

  /** The event at a position (0 … length-1), as an object. */
  event(position: number): HistoryEvent<C> {
    const { columns } = this
    const key = columns.key[position]!
    const node = this.node.at(position)
    const servedBy = this.servedBy.at(position)
    const error = this.errors.get(position)
    const process = columns.process[position]!
    // Spreading the optional fields would take three times as long.
    const event: Record<string, unknown> = {
      index: columns.index[position]!,
      time: columns.time[position]!,
      type: typeNames[columns.type[position]!]!,
      process: process === NEMESIS ? 'nemesis' : process,
      f: this.fs[columns.f[position]!]!,
    }
    if (key !== NONE) event.key = this.keys[key]!
    event.value = columns.value.at(position)
    if (node !== undefined) event.node = node
    if (servedBy !== undefined) event.servedBy = servedBy
    if (error !== undefined) event.error = error
    return event as unknown as HistoryEvent<C>
  }

  /** Whether events have real timestamps. In an imported history, the time may just be the position. */
  get timed(): boolean {
    this.hasTimes ??= this.columns.time.some((time, position) => time !== position)
    return this.hasTimes
  }

  /** Formats the time of the event at a position: `12.410 s`, or `event 7` if the history has no timestamps. */
  moment(position: number, digits = 3): string {
    return this.timed
      ? `${(this.columns.time[position]! / 1e9).toFixed(digits)} s`
      : `event ${this.columns.index[position]}`
  }

  /** The `error` field of the event at a position. */
  error(position: number): string | undefined {
    return this.errors.get(position)
  }

  /** The client operation that is invoked at a position. */
  operation(position: number): Operation<C> {
    const partner = this.columns.partner[position]!
    const completion = partner === NONE ? undefined : this.event(partner)
    const outcome = completion === undefined ? 'info' : (completion.type as 'ok' | 'fail' | 'info')
    return { invoke: this.event(position), completion, outcome }
  }

  /** The node of the event at a position, if the history records it. */
  nodeName(position: number): string | undefined {
    return this.node.at(position)
  }

  /**
   * The subhistory of one key, or of events without a key. Events keep their indexes and times. O(positions).
   * @param positions the events to keep, ascending; an invocation must come with its completion
   * @param places maps a position in this history to the position in the subhistory
   */
  part(positions: Int32Array, places: Int32Array, key: Key | undefined): History<C> {
    const { columns } = this
    const pick = <A extends Float64Array | Int32Array | Uint16Array | Uint8Array>(
      make: new (length: number) => A,
      from: A,
    ): A => {
      const to = new make(positions.length)
      for (let place = 0; place < to.length; place++) to[place] = from[positions[place]!]!
      return to
    }
    const process = pick(Int32Array, columns.process)
    const partner = pick(Int32Array, columns.partner)
    for (let place = 0; place < partner.length; place++)
      if (partner[place] !== NONE) partner[place] = places[partner[place]!]!
    const errors = new Map<number, string>()
    if (this.errors.size > 0)
      positions.forEach((position, place) => {
        const error = this.errors.get(position)
        if (error !== undefined) errors.set(place, error)
      })
    const part = new History<C>(
      positions.length,
      {
        index: pick(Float64Array, columns.index),
        time: pick(Float64Array, columns.time),
        type: pick(Uint8Array, columns.type),
        process,
        f: pick(Uint16Array, columns.f),
        key: process.map((one) => (one === NEMESIS || key === undefined ? NONE : 0)),
        partner,
        value: columns.value.pick(positions),
      },
      this.fs,
      key === undefined ? [] : [key],
      this.node.pick(positions),
      this.servedBy.pick(positions),
      errors,
    )
    part.hasTimes = this.timed
    return part
  }

  /** Returns a copy in which the events at these positions have a `servedBy`. */
  withServers(servers: ReadonlyMap<number, string>): History<C> {
    const { length, columns, fs, keys, node, errors } = this
    const servedBy = new NameColumnBuilder()
    for (let position = 0; position < length; position++)
      servedBy.set(position, servers.get(position) ?? this.servedBy.at(position))
    const copy = new History<C>(length, columns, fs, keys, node, servedBy.build(length), errors)
    copy.hasTimes = this.timed
    copy.hasRealTime = this.hasRealTime
    return copy
  }

  /** Iterates over all events in order. Checkers read `columns` instead, which is faster. */
  *[Symbol.iterator](): IterableIterator<HistoryEvent<C>> {
    for (let position = 0; position < this.length; position++) yield this.event(position)
  }

  /** All client operations in the order of their invocations. */
  *operations(): IterableIterator<Operation<C>> {
    const { type, process } = this.columns
    for (let position = 0; position < this.length; position++)
      if (type[position] === INVOKE && process[position] !== NEMESIS) yield this.operation(position)
  }

  /** The nemesis events in order: planned and executed faults, and observations. */
  *nemesis(): IterableIterator<HistoryEvent> {
    const { process } = this.columns
    for (let position = 0; position < this.length; position++)
      if (process[position] === NEMESIS) yield this.event(position)
  }

  /** Builds a history from events. @throws HistoryError on the first ill-formed one. */
  static from<C extends Call = Call>(events: Iterable<EventInput<C>>): History<C> {
    const builder = new HistoryBuilder<C>()
    for (const event of events) builder.add(event)
    return builder.build()
  }
}

/** Builds a history event by event, in amortised O(1) each. */
export class HistoryBuilder<C extends Call = Call> {
  private length = 0
  private capacity = 32
  private index = new Float64Array(this.capacity)
  private time = new Float64Array(this.capacity)
  private type = new Uint8Array(this.capacity)
  private process = new Int32Array(this.capacity)
  private f = new Uint16Array(this.capacity)
  private key = new Int32Array(this.capacity)
  private partner = new Int32Array(this.capacity)
  private value = new ValueColumn()
  private readonly node = new NameColumnBuilder()
  private readonly servedBy = new NameColumnBuilder()
  private readonly errors = new Map<number, string>()
  private readonly fIds = new Map<string, number>()
  private readonly fs: string[] = []
  private readonly keyIds = new Map<Key, number>()
  /**
   * Maps each process to the position of its open invocation, to IDLE if it has none, or to RETIRED after an `info`.
   */
  private readonly open = new Map<number, number>()

  /** @throws HistoryError when the event cannot follow the ones before it. */
  add(event: EventInput<C>): void {
    const position = this.length
    const { index = position, time = position } = event
    if (position > 0 && index <= this.index[position - 1]!)
      throw new HistoryError(`index ${index} follows ${this.index[position - 1]}: expected a larger one`)
    if (position > 0 && time < this.time[position - 1]!)
      throw new HistoryError(`time runs backwards: ${time} ns follows ${this.time[position - 1]} ns`)
    const type = typeCodes[event.type]
    if (type === undefined)
      throw new HistoryError(`type ${JSON.stringify(event.type)}: expected invoke, ok, fail or info`)
    const process = event.process === 'nemesis' ? NEMESIS : event.process
    const partner = process === NEMESIS ? NONE : this.pair(process, type, event, position)
    if (position === this.capacity) this.grow()
    this.index[position] = index
    this.time[position] = time
    this.type[position] = type
    this.process[position] = process
    this.f[position] = this.internF(event.f)
    this.key[position] = event.key === undefined ? NONE : internKey(this.keyIds, event.key)
    this.partner[position] = partner
    if (partner !== NONE) this.partner[partner] = position
    this.value.push(event.value)
    this.node.set(position, event.node)
    this.servedBy.set(position, event.servedBy)
    if (event.error !== undefined) this.errors.set(position, event.error)
    this.length++
  }

  /**
   * Splits each client value into a key and a value, for formats that record both as one tuple. If `split` returns
   * undefined, the value is unchanged. O(n). Call it once, before `build`.
   */
  separate(split: (value: unknown) => readonly [key: Key, value: unknown] | undefined): void {
    this.value = this.value.map((value, position) => {
      const pair = this.process[position] === NEMESIS ? undefined : split(value)
      if (pair === undefined) return value
      this.key[position] = internKey(this.keyIds, pair[0])
      return pair[1]
    })
  }

  /**
   * Sets the error `UNEXPLAINED` on each failure that has no error. In some formats `fail` only means that the
   * operation did not take effect, and a checker must not read it as an observation such as "the queue was empty". A
   * compare-and-set that records the value it saw is left alone. O(n). Call it once, after `separate` and before
   * `build`.
   */
  explainFailures(): void {
    const cas = this.fIds.get('cas')
    for (let position = 0; position < this.length; position++) {
      if (this.type[position] !== FAIL || this.process[position] === NEMESIS) continue
      if (this.errors.has(position)) continue
      const saw = this.f[position] === cas && this.value.listLength(position) >= 3
      if (!saw) this.errors.set(position, NO_REASON_GIVEN)
    }
  }

  build(): History<C> {
    const { length } = this
    const columns: Columns = {
      index: this.index.subarray(0, length),
      time: this.time.subarray(0, length),
      type: this.type.subarray(0, length),
      process: this.process.subarray(0, length),
      f: this.f.subarray(0, length),
      key: this.key.subarray(0, length),
      partner: this.partner.subarray(0, length),
      value: this.value,
    }
    const keys = [...this.keyIds.keys()]
    const node = this.node.build(length)
    const servedBy = this.servedBy.build(length)
    return new History<C>(length, columns, this.fs, keys, node, servedBy, this.errors)
  }

  /**
   * Checks that the process may emit this event. For a completion, returns the position of its invocation; otherwise
   * NONE.
   */
  private pair(process: number, type: number, event: EventInput<C>, position: number): number {
    const open = this.open.get(process)
    if (type === INVOKE) {
      if (open === RETIRED)
        throw new HistoryError(
          `process ${process} invokes ${event.f} after an info: an indeterminate process never invokes again`,
        )
      if (open !== undefined && open !== IDLE)
        throw new HistoryError(
          `process ${process} invokes ${event.f} while its ${this.fName(open)} is still open: a process has one open operation`,
        )
      this.open.set(process, position)
      return NONE
    }
    if (open === undefined) throw new HistoryError(`process ${process} completes ${event.f} without an invocation`)
    if (open === IDLE || open === RETIRED) throw new HistoryError(`process ${process} completes ${event.f} twice`)
    if (this.fName(open) !== event.f)
      throw new HistoryError(`process ${process} completes ${event.f} but had invoked ${this.fName(open)}`)
    this.open.set(process, type === INFO ? RETIRED : IDLE)
    return open
  }

  private fName(position: number): string {
    return this.fs[this.f[position]!]!
  }

  /** Returns the number of a function name. Throws beyond 65,536 distinct names, because the `f` column has 16 bits. */
  private internF(f: string): number {
    const id = internKey(this.fIds, f)
    if (id === this.fs.length) {
      if (id === 2 ** 16) throw new HistoryError(`f ${JSON.stringify(f)}: more than 65,536 different`)
      this.fs.push(f)
    }
    return id
  }

  private grow(): void {
    this.capacity *= 2
    this.index = growArray(this.index, Float64Array)
    this.time = growArray(this.time, Float64Array)
    this.type = growArray(this.type, Uint8Array)
    this.process = growArray(this.process, Int32Array)
    this.f = growArray(this.f, Uint16Array)
    this.key = growArray(this.key, Int32Array)
    this.partner = growArray(this.partner, Int32Array)
  }
}

const IDLE = -1
const RETIRED = -2
