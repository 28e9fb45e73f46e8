/** The events and operations of a history, as objects. */
import type { Key } from './micro-operations.ts'

export type OpType = 'invoke' | 'ok' | 'fail' | 'info'
export type Process = number | 'nemesis'

/** An operation as a generator emits it and a client performs it: a function `f`, an optional key, and a value. */
export interface Call {
  readonly f: string
  readonly key?: Key
  readonly value: unknown
}

/** One line of a history. `time` is in nanoseconds since the run began, on a monotonic clock. */
export type HistoryEvent<C extends Call = Call> = C & {
  readonly index: number
  readonly time: number
  readonly type: OpType
  readonly process: Process
  /** The node that the client is assigned to. Checkers use it to tell clients apart by where they connect. */
  readonly node?: string
  /** On a completion: the node that the client sent the call to, if the client reports it. Only reports use it. */
  readonly servedBy?: string
  readonly error?: string
}

/** An invocation with its completion. Without a completion the outcome is `info`. */
export interface Operation<C extends Call = Call> {
  readonly invoke: HistoryEvent<C>
  readonly completion: HistoryEvent<C> | undefined
  readonly outcome: 'ok' | 'fail' | 'info'
}

/** An event to be added to a history: `index` and `time` default to its position. */
export type EventInput<C extends Call = Call> = C & {
  readonly index?: number
  readonly time?: number
  readonly type: OpType
  readonly process: Process
  readonly node?: string
  readonly servedBy?: string
  readonly error?: string
}
