/** Records the calls of a test as a history. */
import type { EventInput, Key } from '../../../checkers/core/history/history.ts'
import { fieldsOf, toRecordable } from '../../../checkers/core/js-values.ts'
import { monotonicMs } from '../../base/clock.ts'
import { messageOf, UsageError } from '../../base/errors.ts'

/** An operation and its argument. */
export interface RecordedCall {
  /** The name of the operation. */
  readonly f: string
  /** The operation's argument. */
  readonly value?: unknown
  /** The key that the operation acts on. Built-in models check each key separately. */
  readonly key?: Key
}

/**
 * How to interpret an error that a call throws.
 * - `unknown`: it may have happened, or may still happen. That is right for timeouts and broken connections.
 * - `failed`: it certainly did not happen.
 * - `result`: the error is its answer, and the model must expect it: `result: new RangeError('too much')`.
 */
export type ErrorOutcome = 'unknown' | 'failed' | 'result'

export interface RecorderOptions {
  /**
   * How to interpret thrown errors. Default: `failed` for `DefiniteError`, else `unknown`, which causes no false
   * positives.
   */
  readonly errors?: ErrorOutcome | ((error: unknown, call: RecordedCall) => ErrorOutcome)
}

/** The methods of `T`, changed so that each returns a promise. */
export type AsyncMethods<T> = {
  [F in keyof T as T[F] extends (...args: never) => unknown ? F : never]: T[F] extends (
    ...args: infer Args
  ) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never
}

export interface Caller {
  /** Records the start of a call, runs it, and records its end. Returns or throws what `run` does. */
  record<T>(call: RecordedCall, run: () => T | PromiseLike<T>): Promise<T>
  /**
   * Records each call of a method: `f` is its name, and `value` its argument, or the list of them if there are several.
   * Calls that the object makes to itself are not recorded.
   */
  wrap<T extends object>(object: T): AsyncMethods<T>
}

export interface Recorder extends Caller {
  /**
   * A caller that makes one call at a time: a session, a connection, the owner of a lock. Levels such as `sequential`
   * and `causal` promise something about the order of each client's calls, so they need clients.
   */
  client(): Caller
  /**
   * The events so far. `process` is absent for a call that no client made.
   * @throws UsageError if a call could not be recorded
   */
  events(): readonly RecordedEvent[]
}

/** The start or the end of a call. */
export interface RecordedEvent extends RecordedCall {
  readonly type: EventInput['type']
  /** Identifies the call. Its invocation and its completion have the same number. */
  readonly call: number
  readonly process?: number
  /** Nanoseconds since the recorder was created. */
  readonly time: number
  readonly error?: string
}

/**
 * Makes a recorder: it notes when each asynchronous call starts and ends, and what it returns. Values are copied at
 * that moment, so later changes do not affect the history. A value that cannot be compared, such as a function, makes
 * the call and every later check throw a `UsageError`.
 *
 * @example
 * ```ts
 * import { assertLinearizable, recorder } from 'schism/check'
 *
 * const store = new Map<string, number>()
 * const history = recorder()
 * await Promise.all([
 *   history.record({ f: 'write', key: 'x', value: 1 }, async () => void store.set('x', 1)),
 *   history.record({ f: 'read', key: 'x' }, async () => store.get('x')),
 * ])
 * await assertLinearizable(history, 'register')
 * ```
 */
export const recorder = (options: RecorderOptions = {}): Recorder => {
  const unknown = Object.keys(options).find((name) => name !== 'errors')
  if (unknown !== undefined) throw new UsageError(`recorder: unknown option ${unknown}; expected errors`)
  const log = new EventLog(options)
  return {
    ...makeCaller((call, run) => log.record(call, run)),
    client: () => {
      const client = { process: log.nextProcess(), isBusy: false }
      return makeCaller((call, run) => log.record(call, run, client))
    },
    events: () => log.read(),
  }
}

const makeCaller = (record: Caller['record']): Caller => ({
  record,
  wrap: (object) => wrapMethods(object, (f, args, run) => record({ f, value: argumentsToValue(args) }, run)),
})

export const argumentsToValue = (args: readonly unknown[]): unknown => (args.length <= 1 ? args[0] : args)

/**
 * Routes an object's method calls through `around`. The proxy's target is empty, because a proxy may not replace the
 * properties of a frozen target.
 */
export const wrapMethods = <T extends object>(
  object: T,
  around: (name: string, args: readonly unknown[], run: () => unknown) => Promise<unknown>,
): AsyncMethods<T> =>
  new Proxy({} as AsyncMethods<T>, {
    has: (_, name) => name in object,
    set: (_, name, value) => Reflect.set(object, name, value),
    get: (_, name) => {
      const member: unknown = Reflect.get(object, name)
      if (typeof member !== 'function' || name === 'constructor') return member
      if (typeof name === 'symbol' || name in Object.prototype) return member.bind(object)
      return (...args: unknown[]) => around(name, args, () => member.apply(object, args))
    },
  })

interface Client {
  process: number
  isBusy: boolean
}

class EventLog {
  private readonly events: RecordedEvent[] = []
  private readonly startMs = monotonicMs()
  private processes = 0
  private calls = 0
  /** An error from recording a call. The check rethrows it, because the test may have caught and ignored it. */
  private problem: UsageError | undefined

  constructor(private readonly options: RecorderOptions) {}

  nextProcess(): number {
    return this.processes++
  }

  read(): readonly RecordedEvent[] {
    if (this.problem !== undefined) throw this.problem
    return [...this.events]
  }

  async record<T>(asked: RecordedCall, run: () => T | PromiseLike<T>, client?: Client): Promise<T> {
    this.requireCall(asked, run, client)
    const { f, key } = asked
    const value = this.snapshot(`the argument of ${f}`, asked.value)
    const call = { f, call: this.calls++, ...(key === undefined ? {} : { key }) }
    const add = (event: Pick<RecordedEvent, 'type' | 'value' | 'error'>): void => {
      this.add({ ...call, ...event, ...(client && { process: client.process }) })
      if (client === undefined) return
      client.isBusy = event.type === 'invoke'
      // An indeterminate call may still take effect later. So, as in Jepsen, the client continues as a new process.
      if (event.type === 'info') client.process = this.nextProcess()
    }
    const addResult = (result: unknown): void => add({ type: 'ok', value: this.snapshot(`the result of ${f}`, result) })
    add({ type: 'invoke', value })
    let result: T
    try {
      result = await run()
    } catch (error) {
      const outcome = this.classify(error, asked)
      if (outcome === 'result') addResult(typeof fieldsOf(error).stack === 'string' ? error : { thrown: error })
      else add({ type: outcome === 'failed' ? 'fail' : 'info', value, error: messageOf(error) })
      throw error
    }
    addResult(result)
    return result
  }

  private requireCall(call: RecordedCall, run: unknown, client: Client | undefined): void {
    if (typeof call?.f !== 'string')
      throw this.refuse("record: expected a call such as { f: 'write', value: 1 } as the first argument")
    const unknown = Object.keys(call).find((name) => !['f', 'key', 'value'].includes(name))
    if (unknown !== undefined)
      throw this.refuse(`record ${call.f}: unknown member ${unknown}; expected f, key and value`)
    // Reject a promise in place of a function: its call has already started, so the invocation would be recorded too
    // late.
    if (typeof run !== 'function')
      throw this.refuse(`record ${call.f}: expected a function that makes the call, such as () => db.get()`)
    if (!['undefined', 'string', 'number'].includes(typeof call.key))
      throw this.refuse(`the key of ${call.f}: expected a text or a number, found ${typeof call.key}`)
    if (client?.isBusy)
      throw this.refuse(`a client began ${call.f} during another call: await each call, or use more clients`)
  }

  private add(event: Omit<RecordedEvent, 'time'>): void {
    // Keep event times from decreasing, because fake timers can set the clock back.
    const now = Math.round((monotonicMs() - this.startMs) * 1e6)
    this.events.push({ ...event, time: Math.max(now, this.events.at(-1)?.time ?? 0) })
  }

  private classify(error: unknown, call: RecordedCall): ErrorOutcome {
    const { errors } = this.options
    // Compare by name, because a CommonJS test has its own copy of the class.
    if (errors === undefined) return fieldsOf(error).name === 'DefiniteError' ? 'failed' : 'unknown'
    const outcome = typeof errors === 'function' ? this.guard('errors', () => errors(error, call)) : errors
    if (['unknown', 'failed', 'result'].includes(outcome)) return outcome
    throw this.refuse(`errors: expected unknown, failed or result, found ${String(outcome)}`)
  }

  private snapshot(what: string, value: unknown): unknown {
    return this.guard(what, () => toRecordable(value))
  }

  private guard<T>(what: string, work: () => T): T {
    try {
      return work()
    } catch (error) {
      throw this.refuse(`${what}: ${messageOf(error)}`)
    }
  }

  private refuse(message: string): UsageError {
    const error = new UsageError(message)
    this.problem ??= error
    return error
  }
}
