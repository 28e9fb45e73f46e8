/** Runs one program under one schedule, and records its history. */
import type * as fc from 'fast-check'
import {
  copyValue,
  fieldsOf,
  formatValue,
  getTypeTag,
  isPlainObject,
  isRecord,
} from '../../../checkers/core/js-values.ts'
import { UsageError } from '../../base/errors.ts'
import { BLOCKED, truncateText } from '../../judge/own-model.ts'
import type { HistoryEvent } from '../check/read-history.ts'
import { type AsyncMethods, argumentsToValue, recorder, wrapMethods } from '../check/recorder.ts'
import { formatThreadName, listThreads, type Program, type ProgramCall } from './program.ts'

/** Simulates the tested object's I/O and timers. schism chooses the order in which waiting code resumes. */
export interface Scheduler {
  /** Yields to the scheduler, which may run any other waiting code first. The label appears in the report of a race. */
  pause(label?: string): Promise<void>
  /**
   * Makes each method of a store or a client asynchronous. It pauses before the method runs, and before it answers. It
   * copies arguments and results, as a network does, and refuses an object that it cannot copy. An object that you have
   * wrapped too, such as a connection, is not copied.
   */
  wrap<T extends object>(dependency: T): AsyncMethods<T>
}

export interface ObjectUnderTest {
  create(scheduler: Scheduler): unknown
  dispose?(object: unknown): unknown
}

/** How an execution ended. `blocked` means that calls are waiting and nothing is left to wake them. */
export type ExecutionStatus = 'done' | 'blocked' | 'endless'

/** A program that resumes from more pauses than this is assumed to loop forever. */
export const MAX_STEPS = 10_000

/** The real timer functions, saved before a test can install fake timers. */
const { setTimeout, clearTimeout, setImmediate } = globalThis

/** Waits until all promises that can settle have done so. */
const settle = (): Promise<void> =>
  new Promise((resolve) => {
    if (setImmediate !== undefined) return void setImmediate(resolve)
    // Use a message channel instead of `setTimeout`, because browsers delay nested timers by 4 ms.
    const { port1, port2 } = new MessageChannel()
    port1.addEventListener('message', () => resolve(port1.close()))
    port1.start()
    port2.postMessage(0)
  })

/** @internal because CommonJS cannot import the types of fast-check */
export class ProgramExecution {
  /** The steps of the execution, one line each. */
  readonly trace: string[] = []
  /** Whether any two calls were concurrent. */
  hasOverlap = false
  /**
   * Approximates the number of context switches: counts how often the scheduler resumed an older pause before the
   * newest.
   */
  preemptions = 0
  private readonly pauses: Promise<void>[] = []
  private readonly history = recorder({ errors: 'result' })
  private readonly open = new Set<ProgramCall>()
  private readonly wrapped = new WeakSet<object>()
  private object: unknown
  private isCreated = false
  private isDone = false
  private isDisposed = false
  private failure: { readonly error: unknown } | undefined
  private steps = 0
  private wake = (): void => {}

  constructor(
    private readonly subject: ObjectUnderTest,
    readonly program: Program,
    private readonly schedule: fc.Scheduler,
    /** How long `create` may wait for real timers and real I/O. */
    private readonly createMs: number,
  ) {
    this.runProgram()
      .catch((error: unknown) => {
        this.failure = { error }
      })
      .finally(() => {
        this.isDone = true
        this.wake()
      })
  }

  /**
   * Releases pauses one at a time. Call it again to wait longer for a blocked program.
   * @param patienceMs how long to wait for real timers and real I/O, if no pause is left
   * @throws any error from `create`; UsageError for a value that cannot be copied
   */
  async run(patienceMs: number): Promise<ExecutionStatus> {
    for (await settle(); !this.isDone && this.failure === undefined; await settle()) {
      const waitMs = this.isCreated ? patienceMs : this.createMs
      if (this.schedule.count() > 0) {
        if (++this.steps > MAX_STEPS) return 'endless'
        await this.schedule.waitNext(1)
      } else if (waitMs === 0 || !(await this.waitForProgress(waitMs))) return 'blocked'
    }
    if (this.failure !== undefined) throw this.failure.error
    return 'done'
  }

  get hasOpenCalls(): boolean {
    return this.open.size > 0
  }

  /**
   * Returns the history without times, so that it is deterministic. The process is the thread's number, or 0 outside
   * the threads.
   */
  events(): readonly HistoryEvent[] {
    return this.history.events().map(({ call: _call, time: _time, ...event }) => event as HistoryEvent)
  }

  /**
   * Returns the history with pending calls moved to the end and marked as blocked. The model must block these calls
   * too.
   */
  eventsWithBlockedCalls(): readonly HistoryEvent[] {
    const events = this.events()
    const lastOf = new Map(events.map((event) => [event.process, event]))
    const blocked = [...lastOf.values()].filter(({ type }) => type === 'invoke')
    return [
      ...events.filter((event) => !blocked.includes(event)),
      ...blocked,
      ...blocked.map((event) => ({ ...event, type: 'ok' as const, value: BLOCKED })),
    ]
  }

  async dispose(): Promise<void> {
    this.isDisposed = true
    if (this.object !== undefined) await this.subject.dispose?.(this.object)
  }

  private waitForProgress(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), ms)
      this.wake = () => {
        clearTimeout(timer)
        resolve(true)
      }
    })
  }

  private async runProgram(): Promise<void> {
    const threads = listThreads(this.program)
    const last = Math.max(0, ...threads.filter((thread) => typeof thread === 'number'))
    const clients = Array.from({ length: last + 1 }, () => this.history.client())
    const runThread = async (thread: ProgramCall['thread']): Promise<void> => {
      const client = clients[typeof thread === 'number' ? thread : 0]!
      for (const call of this.program.filter((one) => one.thread === thread)) {
        if (call.isDelayed && typeof thread === 'number') await this.pause()
        const value = argumentsToValue(call.args)
        const method = this.findMethod(call.f)
        // Ignore a thrown error, because the recorder has already stored it as the call's result.
        await client.record({ f: call.f, value }, () => this.invoke(call, method)).catch(() => {})
      }
    }
    this.object = await this.subject.create(this.makeScheduler())
    this.isCreated = true
    this.wake()
    await runThread('before')
    await Promise.all(threads.filter((thread) => typeof thread === 'number').map(runThread))
    await runThread('after')
  }

  private findMethod(f: string): (...args: unknown[]) => unknown {
    const method = (this.object as Record<string, unknown> | undefined)?.[f]
    if (typeof method === 'function') return method.bind(this.object)
    throw new UsageError(`calls.${f}: the object from create has no such method`)
  }

  private async invoke(call: ProgramCall, method: (...args: unknown[]) => unknown) {
    const thread = formatThreadName(call.thread)
    this.hasOverlap ||= this.hasOpenCalls
    this.open.add(call)
    this.trace.push(`${thread} calls ${formatMethodCall(call.f, call.args)}`)
    try {
      // Copy the arguments, because the method may mutate them and the program runs many times.
      const result = await method(...copyValue(call.args))
      this.trace.push(`${thread} returns${describeValue(result)}`)
      return result
    } catch (error) {
      this.trace.push(`${thread} throws${describeValue(error)}`)
      throw error
    } finally {
      this.open.delete(call)
      this.wake()
    }
  }

  private async pause(label?: string): Promise<void> {
    // Pauses are no longer released after the run, but `dispose` may still use the dependencies.
    if (this.isDisposed) return
    const released = this.schedule.schedule(Promise.resolve())
    this.pauses.push(released)
    this.wake()
    await released
    if (this.pauses.at(-1) !== released) this.preemptions++
    void this.pauses.splice(this.pauses.indexOf(released), 1)
    if (label !== undefined) this.trace.push(`  ${label}`)
  }

  private makeScheduler(): Scheduler {
    return {
      pause: (label = 'a pause ends') => this.pause(label),
      wrap: (dependency) => {
        const wrapped = wrapMethods(dependency, (name, args) => this.call(dependency, name, args))
        this.wrapped.add(dependency).add(wrapped)
        return wrapped
      },
    }
  }

  private async call(dependency: object, name: string, args: readonly unknown[]) {
    const call = formatMethodCall(name, args)
    const sent = this.copy(args, `an argument of ${name}`)
    await this.pause(`${call} runs`)
    let result: unknown
    try {
      const method = Reflect.get(dependency, name) as () => unknown
      const answer = await Reflect.apply(method, dependency, sent)
      const place = `the result of ${name}`
      if (isHandle(answer, dependency)) this.wrapped.add(answer)
      result = isIterator(answer) ? this.copy([...answer], place).values() : this.copy(answer, place)
    } catch (error) {
      await this.pause(`${call} throws${describeValue(error)}`)
      throw error
    }
    await this.pause(`${call} answers${describeValue(result)}`)
    return result
  }

  /** Copies a value, as a real store does. Sharing an object with the caller would hide lost updates. */
  private copy<T>(value: T, place: string): T {
    return copyValue(value, {
      isShared: (object) => this.wrapped.has(object) || HARMLESS_KINDS.includes(getTypeTag(object)),
      // An exception would reach the tested code, which may catch it.
      onHidden: (object) => {
        const error = new UsageError(
          `wrap: ${place} has a ${object.constructor?.name}, whose content is hidden and cannot be copied: ` +
            'use plain data, or wrap that object too',
        )
        this.failure ??= { error }
      },
    })
  }
}

/**
 * Whether a value is an instance that works on the store's own fields, as a transaction does. A copy would write to
 * nowhere.
 */
const isHandle = (value: unknown, store: object): value is object => {
  if (!isRecord(value) || getTypeTag(value) !== 'Object' || isPlainObject(value)) return false
  const fields = [store, ...Object.values(store)].filter(
    (field) => field && ['object', 'function'].includes(typeof field),
  )
  return Object.values(value).some((field) => fields.includes(field))
}

/** Whether a value is the iterator of a built-in collection, such as the result of `keys()`. */
const isIterator = (value: unknown): value is Iterable<unknown> => getTypeTag(fieldsOf(value)).endsWith(' Iterator')

/** Objects that cannot be copied, and that nobody changes to update data. */
const HARMLESS_KINDS = ['Error', 'DOMException', 'RegExp', 'Promise', 'AbortSignal']

export const formatMethodCall = (name: string, args: readonly unknown[]): string =>
  `${name}(${args.map(formatAnything).join(', ')})`

const describeValue = (value: unknown): string => (value === undefined ? '' : ` ${formatAnything(value)}`)

/** Formats any value for the trace. It also accepts values that a history cannot hold, such as callbacks. */
const formatAnything = (value: unknown): string => {
  try {
    return truncateText(formatValue(value, 'kept'))
  } catch {
    return `<${typeof value}>`
  }
}
