/**
 * Runs a generator against clients, with Jepsen's semantics. Each thread runs one logical process at a time: invoke,
 * wait, complete. Completions are recorded before new invocations are requested, because a delayed completion would
 * make sequential operations look concurrent. An `info` result retires the process: its thread continues with a new
 * process number (the old one plus the number of threads) and a new client. `outcomes.ts` decides between ok, fail and
 * info.
 */

import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import { formatTimeout } from '../../checkers/core/operation-errors.ts'
import { type Clock, milliseconds, sleep } from '../base/clock.ts'
import { BrokenClient, DefiniteError, messageOf } from '../base/errors.ts'
import type { NewEvent } from '../base/recorder.ts'
import type { Client, Session } from '../plugin/client.ts'
import type { Context, Generator } from '../plugin/generator.ts'
import { indeterminateOutcome, type Outcome, outcomeOfAnswer, outcomeOfError } from './outcomes.ts'
import type { ShapeCheck } from './shapes.ts'
import { type Connection, createEvent, createThread, type Thread } from './thread.ts'

export interface InterpreterOptions<C extends Call> {
  readonly threads: number
  /**
   * The first process number, a multiple of `threads`; default 0. Set it if earlier clients have used lower numbers.
   */
  readonly firstProcess?: number
  readonly clock: Clock
  /** Opens a client for a thread's process. `session` is the state that the process keeps across reconnects. */
  readonly open: (thread: number, session: Session, node: string) => Promise<Client<C>>
  /** The name of the node that a thread's clients connect to, unless the sessions move. */
  readonly nodeOf: (thread: number) => string
  /** Operations (`f`) without side effects: if one is indeterminate, it completes as `fail`. */
  readonly safe: ReadonlySet<string>
  /** Operation timeout, ms. An operation that takes longer is indeterminate. */
  readonly timeoutMs: number
  /** The operations that get `SLOW_FACTOR` times as long. */
  readonly slow?: ReadonlySet<string> | undefined
  /** Records an event as it happens and assigns its index and its time (ns, never decreasing). */
  readonly record: (event: NewEvent<C>) => HistoryEvent<C>
  /** Checks the form of each answer; absent: any answer is recorded as it is. */
  readonly checkShape?: ShapeCheck | undefined
  /** Called for each call, after its invocation was recorded in the history. */
  readonly onInvoke?: (call: C, invocation: HistoryEvent<C>) => void
  /** Called for each malformed answer, after its operation's completion was recorded. */
  readonly onMalformed?: (invocation: HistoryEvent<C>, message: string) => void
  /** Called with the statements that a client reports for an operation, after its completion was recorded. */
  readonly onSent?: (invocation: HistoryEvent<C>, statements: readonly string[]) => void
}

export interface RunSettings<C extends Call> {
  /** No call is made at or after this time, ns. */
  readonly until?: number
  /** Receives the events, which then stay out of the history. */
  readonly record?: InterpreterOptions<C>['record']
}

/** Delay after a failed connection attempt, so that a dead node does not use up the request rate. */
const OPEN_BACKOFF_NS = milliseconds(100)
const SLOW_FACTOR = 5

/** The longest time that generators and completions run before timers and I/O get a turn. */
const BURST_NS = milliseconds(1)

export class Interpreter<C extends Call> {
  /** While this is set, sessions move: it names the node for the next call of a thread. */
  route: ((thread: number) => string) | undefined
  private readonly homes: readonly string[]
  private readonly threads: Thread<C>[]
  private readonly threadNumbers: readonly number[]
  private readonly free: number[]
  private readonly threadOf: (process: number) => number
  /** Threads whose call has completed but is not recorded yet, in order of completion. */
  private completedThreads: Thread<C>[] = []
  /** Resumes the main loop; undefined while it runs. */
  private resume: (() => void) | undefined
  /** When the main loop must resume if nothing completes earlier; ns. */
  private wakeAt = Number.POSITIVE_INFINITY
  /** The timer for `wakeAt`, or for an earlier time. */
  private alarm: { readonly at: number; readonly cancel: () => void } | undefined
  /** Whether the main loop is already scheduled to resume for completions. */
  private isWaking = false
  /** The error of a broken client, which ends the run. */
  private broken: BrokenClient | undefined
  /** Where the events of the current generator go. */
  private record: InterpreterOptions<C>['record']
  /** The workload's safe operations, and those of the system's clients. */
  private readonly rules: {
    readonly safe: Set<string>
    readonly checkShape: ShapeCheck | undefined
  }

  constructor(private readonly options: InterpreterOptions<C>) {
    const { threads, nodeOf, firstProcess = 0 } = options
    this.threadNumbers = Array.from({ length: threads }, (_, thread) => thread)
    this.record = options.record
    this.rules = { safe: new Set(options.safe), checkShape: options.checkShape }
    this.free = [...this.threadNumbers]
    this.threadOf = (process) => process % threads
    this.homes = this.threadNumbers.map(nodeOf)
    this.threads = this.homes.map((node, number) => createThread(number, node, firstProcess + number))
  }

  /**
   * Runs a generator until it is done and its last operation has completed, or until `signal` aborts and all pending
   * operations have completed or timed out. May be called again with another generator.
   * @returns the rest of the generator
   * @throws BrokenClient once a client throws it, after recording all completions
   */
  async run(
    generator: Generator<C>,
    signal: AbortSignal,
    { until = Number.POSITIVE_INFINITY, record = this.options.record }: RunSettings<C> = {},
  ): Promise<Generator<C>> {
    this.record = record
    signal.addEventListener('abort', this.wake)
    try {
      return await this.runLoop(generator, signal, until)
    } finally {
      signal.removeEventListener('abort', this.wake)
      this.alarm?.cancel()
      this.alarm = undefined
    }
  }

  private async runLoop(generator: Generator<C>, signal: AbortSignal, until: number): Promise<Generator<C>> {
    const { clock } = this.options
    let current = generator
    let burst = clock.now()
    for (;;) {
      current = this.recordCompletions(current)
      if (this.broken !== undefined) throw this.broken
      const idle = this.free.length === this.threadNumbers.length
      const context = this.context()
      const { time } = context
      const step = signal.aborted || time >= until ? ({ kind: 'done' } as const) : current.step(context)
      if (step.kind === 'done') {
        if (idle) return current
        await this.wait(Number.POSITIVE_INFINITY)
      } else if (step.kind === 'call' && step.at <= time) {
        const event = this.invoke(step.call, this.threads[step.thread]!, time)
        current = step.next.update(context, event)
        if (time - burst < BURST_NS) continue
        await new Promise<void>((resolve) => clock.soon(resolve))
        burst = clock.now()
      } else if (step.kind === 'call') {
        await this.wait(Math.min(step.at, until))
      } else {
        current = step.next
        await this.wait(Math.min(step.until ?? until, until))
      }
    }
  }

  /** A process number that this interpreter has not used. */
  get freshProcess(): number {
    return Math.max(...this.threads.map(({ process }) => process)) + 1
  }

  /** The names of the nodes that have clients. */
  get nodes(): readonly string[] {
    return [...new Set(this.homes)]
  }

  findNode(thread: number): string {
    return this.route?.(thread) ?? this.homes[thread]!
  }

  async close(): Promise<void> {
    for (const thread of this.threads) thread.cancelTimeout?.()
    await this.disconnect()
  }

  /** Closes the clients. The next call of each thread opens a new one. */
  async disconnect(): Promise<void> {
    await Promise.all(this.threads.map((thread) => this.closeClient(thread)))
  }

  private context(): Context {
    const { free, threadNumbers, threadOf } = this
    return { time: this.options.clock.now(), free, threads: threadNumbers, threadOf }
  }

  /** Sleeps until a completion arrives or the time (ns) is reached. */
  private wait(until: number): Promise<void> {
    this.wakeAt = until
    this.setAlarm()
    return new Promise((resolve) => {
      this.resume = resolve
    })
  }

  /** Asks the generator again now. */
  readonly wake = (): void => {
    const { resume } = this
    this.resume = undefined
    this.wakeAt = Number.POSITIVE_INFINITY
    resume?.()
  }

  /** Sets the timer unless an earlier one is set. Most waits end before their timer, so reusing it is cheaper. */
  private setAlarm(): void {
    const { wakeAt, alarm } = this
    if (wakeAt === Number.POSITIVE_INFINITY || (alarm !== undefined && alarm.at <= wakeAt)) return
    alarm?.cancel()
    const { clock } = this.options
    const cancel = clock.after(wakeAt - clock.now(), () => {
      this.alarm = undefined
      if (this.wakeAt <= wakeAt) this.wake()
      else this.setAlarm()
    })
    this.alarm = { at: wakeAt, cancel }
  }

  private invoke(call: C, thread: Thread<C>, time: number): HistoryEvent<C> {
    const { free } = this
    // Remove the thread from the free list. It is usually first in the list, because it has been idle longest.
    if (free[0] === thread.number) free.shift()
    else free.splice(free.indexOf(thread.number), 1)
    const node = this.findNode(thread.number)
    if (node !== thread.node) void this.closeClient(thread)
    thread.node = node
    thread.call = call
    thread.hasTimedOut = false
    thread.callCount++
    const earlier = thread.deadline
    thread.deadline = time + milliseconds(this.findTimeoutMs(call))
    if (thread.deadline < earlier) thread.cancelTimeout?.()
    if (thread.deadline < earlier || thread.cancelTimeout === undefined) this.startTimeout(thread)
    const event = this.record(createEvent(thread, call, 'invoke', call.value, time))
    thread.invocation = event
    if (this.record === this.options.record) this.options.onInvoke?.(call, event)
    if (thread.connection !== undefined) this.perform(thread, thread.connection, call)
    else void this.openAndPerform(thread, thread.callCount, call)
    return event
  }

  /** Sends a call to the client. The connection's callbacks complete it, unless the timeout comes first. */
  private perform(thread: Thread<C>, connection: Connection<C>, call: C): void {
    const { client, onAnswer, onError } = connection
    try {
      client.invoke(call, thread.abort.signal).then(onAnswer, onError)
    } catch (error) {
      onError(error)
    }
  }

  private async openAndPerform(thread: Thread<C>, turn: number, call: C): Promise<void> {
    try {
      const client = await this.open(thread, turn)
      thread.connection = this.connect(thread, client)
      this.perform(thread, thread.connection, call)
    } catch (error) {
      if (thread.callCount === turn) this.completeCall(thread, outcomeOfError(this.rules, call, error))
    }
  }

  /** Ends the run if the error says that the client is broken, even if the operation has already timed out. */
  private endRunIfBroken(error: unknown): void {
    if (!(error instanceof BrokenClient)) return
    this.broken ??= error
    this.wake()
  }

  /**
   * Creates the callbacks for a thread's new client. They ignore answers that arrive after the client was replaced,
   * because those operations have timed out.
   */
  private connect(thread: Thread<C>, client: Client<C>): Connection<C> {
    for (const f of client.safe ?? []) this.rules.safe.add(f)
    const connection: Connection<C> = {
      client,
      onAnswer: (value) => {
        if (thread.connection === connection && thread.call !== undefined)
          this.completeCall(thread, outcomeOfAnswer(this.rules, thread.call, 'ok', value))
      },
      onError: (error) => {
        this.endRunIfBroken(error)
        if (thread.connection === connection && thread.call !== undefined)
          this.completeCall(thread, outcomeOfError(this.rules, thread.call, error))
      },
    }
    return connection
  }

  private completeCall(thread: Thread<C>, { type, value, error, malformed, keepsClient = false }: Outcome): void {
    const { call } = thread
    if (call === undefined) return
    thread.call = undefined
    const { clock } = this.options
    const seen = value === undefined ? call.value : value
    const event = createEvent(thread, call, type, seen, clock.now())
    const servedBy = thread.connection?.client.servedBy?.()
    // Assign the field, because a copy would cost more than the rest of recording.
    if (typeof servedBy === 'string') Object.assign(event, { servedBy })
    thread.completion = error === undefined ? event : { ...event, error }
    thread.malformed = malformed
    thread.keepsClient = keepsClient
    thread.sent = thread.connection?.client.sent?.().slice()
    this.completedThreads.push(thread)
    if (this.isWaking) return
    const open = this.threadNumbers.length - this.free.length - this.completedThreads.length
    // Wake the main loop at once. No other operation is pending, so there are no completions to batch.
    if (open === 0) {
      this.wake()
      return
    }
    // Handle completions that arrive together in one batch: no completion waits behind an invocation, and the next
    // requests leave in one burst, which saves a server from sleeping between them.
    this.isWaking = true
    clock.soon(this.wakeAfterBatch)
  }

  private readonly wakeAfterBatch = (): void => {
    this.isWaking = false
    this.wake()
  }

  /**
   * Starts the timeout timer of a thread. Calls share this timer: when it fires, it checks the deadline of the thread's
   * current call.
   */
  private startTimeout(thread: Thread<C>): void {
    const { clock } = this.options
    thread.cancelTimeout = clock.after(thread.deadline - clock.now(), () => {
      thread.cancelTimeout = undefined
      if (thread.call === undefined) return
      if (clock.now() < thread.deadline) {
        this.startTimeout(thread)
        return
      }
      const { abort, call } = thread
      thread.hasTimedOut = true
      this.completeCall(thread, indeterminateOutcome(this.rules, call, formatTimeout(this.findTimeoutMs(call))))
      abort.abort()
    })
  }

  private findTimeoutMs({ f }: C): number {
    const { timeoutMs, slow } = this.options
    return slow?.has(f) ? SLOW_FACTOR * timeoutMs : timeoutMs
  }

  private async open(thread: Thread<C>, turn: number): Promise<Client<C>> {
    let client: Client<C>
    try {
      client = await this.options.open(thread.number, thread.session, thread.node)
    } catch (error) {
      this.endRunIfBroken(error)
      await sleep(this.options.clock, OPEN_BACKOFF_NS)
      throw new DefiniteError(`client did not open: ${messageOf(error)}`)
    }
    if (thread.callCount === turn && thread.call !== undefined) return client
    // The operation has timed out meanwhile. Nothing was sent, and the next operation opens its own client.
    await client.close().catch(() => {})
    throw new DefiniteError('client did not open before the operation timed out')
  }

  /** Records completions, frees their threads and updates the generator. */
  private recordCompletions(generator: Generator<C>): Generator<C> {
    const { completedThreads } = this
    if (completedThreads.length === 0) return generator
    this.completedThreads = []
    let current = generator
    for (const thread of completedThreads) {
      const event = this.record(thread.completion!)
      thread.completion = undefined
      if (thread.malformed !== undefined && this.record === this.options.record)
        this.options.onMalformed?.(thread.invocation!, thread.malformed)
      if (thread.sent !== undefined && this.record === this.options.record)
        this.options.onSent?.(thread.invocation!, thread.sent)
      const { type, error } = event
      // After an error the client may be broken, and after an indeterminate result its state is unknown.
      if (type === 'info' || (error !== undefined && !thread.keepsClient)) void this.closeClient(thread)
      // A late answer to a read could replace the token of a moving session with an older one.
      if (type === 'info' || (thread.hasTimedOut && this.route !== undefined)) {
        thread.process += this.threads.length
        thread.session = new Map()
      }
      this.free.push(thread.number)
      current = current.update(this.context(), event)
    }
    return current
  }

  private async closeClient(thread: Thread<C>): Promise<void> {
    const { connection } = thread
    thread.connection = undefined
    thread.abort = new AbortController()
    await connection?.client.close().catch(() => {})
  }
}
