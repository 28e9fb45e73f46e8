/** Runs one program under one schedule, and records its history. */
import type fc from 'fast-check'
import { copyValue, formatValue, isPlain } from '../../../checkers/core/js-values.ts'
import { UsageError } from '../../errors.ts'
import { BLOCKED, shorten } from '../../judge/own-model.ts'
import type { HistoryEvent } from '../check/read-history.ts'
import { type AsyncMethods, recorder, valueOfArguments, wrapMethods } from '../check/recorder.ts'
import { listThreads, nameThread, type Program, type ProgramCall } from './program.ts'

/** Stands in for the world outside the tested object. schism chooses the order in which waiting code goes on. */
export interface Scheduler {
  /** Waits like a timer or a request: anything else may happen first. The label appears in the schedule of a race. */
  pause(label?: string): Promise<void>
  /**
   * Makes each method of a store or a client asynchronous. It pauses before the method runs, and before it answers. It
   * copies plain data, as a network does.
   */
  wrap<T extends object>(dependency: T): AsyncMethods<T>
}

export interface Subject {
  create(scheduler: Scheduler): unknown
  dispose?(object: unknown): unknown
}

/** How the run of a program ended. `blocked`: calls wait, and nothing is left that could wake them. */
export type Ending = 'done' | 'blocked' | 'endless'

/** A program that releases more pauses than this is taken to spin for ever. */
export const MOST_STEPS = 10_000

/** Taken before a test can install fake timers. */
const { setTimeout, clearTimeout, setImmediate } = globalThis

/** Waits until all promises that can settle have done so. */
const settle = (): Promise<void> =>
  new Promise((resolve) => {
    if (setImmediate !== undefined) return void setImmediate(resolve)
    // Browsers delay nested timers by 4 ms.
    const { port1, port2 } = new MessageChannel()
    port1.addEventListener('message', () => resolve(port1.close()))
    port1.start()
    port2.postMessage(0)
  })

export class Execution {
  /** What happened, a line each. */
  readonly trace: string[] = []
  /** Whether a call began during another one. */
  hasOverlap = false
  /** How often a pause ended before the newest one: about the number of switches between threads. */
  preemptions = 0
  private readonly pauses: Promise<void>[] = []
  private readonly history = recorder({ errors: 'result' })
  private readonly open = new Set<ProgramCall>()
  private object: unknown
  private isDone = false
  private isDisposed = false
  private failure: { readonly error: unknown } | undefined
  private steps = 0
  private wake = (): void => {}

  constructor(
    private readonly subject: Subject,
    readonly program: Program,
    private readonly schedule: fc.Scheduler,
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
   * Releases one pause after the other. Call it again to wait longer for a blocked program.
   * @param patienceMs how long to wait for real timers and real I/O, if no pause is left
   * @throws what `create` throws
   */
  async run(patienceMs: number): Promise<Ending> {
    for (await settle(); !this.isDone; await settle()) {
      if (this.schedule.count() > 0) {
        if (++this.steps > MOST_STEPS) return 'endless'
        await this.schedule.waitNext(1)
      } else if (patienceMs === 0 || !(await this.waitForProgress(patienceMs))) return 'blocked'
    }
    if (this.failure !== undefined) throw this.failure.error
    return 'done'
  }

  get hasOpenCalls(): boolean {
    return this.open.size > 0
  }

  /** The history without times, which are not repeatable. Processes are the numbers of the threads, or 0. */
  events(): readonly HistoryEvent[] {
    return this.history
      .events()
      .map(({ call: _call, time: _time, ...event }) => event as HistoryEvent)
  }

  /** The history in which the open calls come last, and are blocked. A model allows that only if they must wait there. */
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
        const value = valueOfArguments(call.args)
        const method = this.findMethod(call.f)
        // An error is a result, and the recorder has it.
        await client.record({ f: call.f, value }, () => this.invoke(call, method)).catch(() => {})
      }
    }
    this.object = await this.subject.create(this.makeScheduler())
    await runThread('before')
    await Promise.all(threads.filter((thread) => typeof thread === 'number').map(runThread))
    await runThread('after')
  }

  private findMethod(f: string): (...args: unknown[]) => unknown {
    const method: unknown = Object(this.object)[f]
    if (typeof method === 'function') return method.bind(this.object)
    throw new UsageError(`calls.${f}: the object from create has no such method`)
  }

  private async invoke(call: ProgramCall, method: (...args: unknown[]) => unknown) {
    const thread = nameThread(call.thread)
    this.hasOverlap ||= this.hasOpenCalls
    this.open.add(call)
    this.trace.push(`${thread} calls ${formatMethodCall(call.f, call.args)}`)
    try {
      // The object may change its arguments, and the program runs many times.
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
    // Nobody releases a pause after the run, and `dispose` may need the dependencies.
    if (this.isDisposed) return
    const released = this.schedule.schedule(Promise.resolve())
    this.pauses.push(released)
    this.wake()
    await released
    if (this.pauses.at(-1) !== released) this.preemptions++
    this.pauses.splice(this.pauses.indexOf(released), 1)
    if (label !== undefined) this.trace.push(`  ${label}`)
  }

  private makeScheduler(): Scheduler {
    return {
      pause: (label = 'a pause ends') => this.pause(label),
      wrap: (dependency) =>
        wrapMethods(dependency, async (name, args) => {
          const call = formatMethodCall(name, args)
          const sent = args.map(copyData)
          await this.pause(`${call} runs`)
          let result: unknown
          try {
            result = copyData(
              await Reflect.apply(Reflect.get(dependency, name) as () => unknown, dependency, sent),
            )
          } catch (error) {
            await this.pause(`${call} throws${describeValue(error)}`)
            throw error
          }
          await this.pause(`${call} answers${describeValue(result)}`)
          return result
        }),
    }
  }
}

/** A real store shares no object with its caller. Sharing one would hide a lost update. */
const copyData = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && (Array.isArray(value) || isPlain(value))
    ? copyValue(value)
    : value

export const formatMethodCall = (name: string, args: readonly unknown[]): string =>
  `${name}(${args.map(formatAnything).join(', ')})`

const describeValue = (value: unknown): string =>
  value === undefined ? '' : ` ${formatAnything(value)}`

/** A dependency may get values that cannot be compared, such as callbacks. They are only shown. */
const formatAnything = (value: unknown): string => {
  try {
    return shorten(formatValue(value, 'kept'))
  } catch {
    return `<${typeof value}>`
  }
}
