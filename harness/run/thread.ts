/** The state that the interpreter keeps for each client thread. */
import type { Call, HistoryEvent, OpType } from '../../checkers/core/history/history.ts'
import type { NewEvent } from '../base/recorder.ts'
import type { Client, Session } from '../plugin/client.ts'

/** A client with its callbacks, which are created once per client instead of once per operation. */
export interface Connection<C extends Call> {
  readonly client: Client<C>
  readonly onAnswer: (value: C['value']) => void
  readonly onError: (error: unknown) => void
}

/** State of a thread. */
export interface Thread<C extends Call> {
  readonly number: number
  /** The node of its client. */
  node: string
  process: number
  session: Session
  connection: Connection<C> | undefined
  /** Aborts the client's current operation. One per client, because an operation that times out ends its client. */
  abort: AbortController
  /**
   * The call in flight. If this is undefined when an answer arrives, the call has timed out and the answer is ignored.
   */
  call: C | undefined
  /** The completion of the last call, until it is recorded. */
  completion: NewEvent<C> | undefined
  /** The invocation of the last call, and the error message if its answer was malformed. */
  invocation: HistoryEvent<C> | undefined
  malformed: string | undefined
  keepsClient: boolean
  /** Whether the last call timed out, so that its client may still change the session. */
  hasTimedOut: boolean
  /** The statements of the last call, if the client reports them. */
  sent: readonly string[] | undefined
  /** Counts calls, to detect clients that open only after their call has timed out. */
  callCount: number
  /** When the pending call times out; ns. */
  deadline: number
  /** Cancels the timeout timer; undefined if none is set. */
  cancelTimeout: (() => void) | undefined
}

export const createThread = <C extends Call>(number: number, node: string, process: number): Thread<C> => ({
  number,
  node,
  process,
  session: new Map(),
  connection: undefined,
  abort: new AbortController(),
  call: undefined,
  completion: undefined,
  invocation: undefined,
  malformed: undefined,
  keepsClient: false,
  hasTimedOut: false,
  sent: undefined,
  callCount: 0,
  deadline: 0,
  cancelTimeout: undefined,
})

/**
 * Creates an event for a call. Lists each field, because copying with a spread costs more than the rest of recording,
 * and each operation has two events.
 */
export const createEvent = <C extends Call>(
  { process, node }: Thread<C>,
  { f, key }: C,
  type: OpType,
  value: unknown,
  time: number,
): NewEvent<C> =>
  (key === undefined
    ? { index: 0, time, type, process, f, value, node }
    : { index: 0, time, type, process, f, key, value, node }) as unknown as NewEvent<C>
