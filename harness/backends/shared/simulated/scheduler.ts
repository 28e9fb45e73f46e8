/**
 * A discrete-event scheduler. Virtual time stands still while callbacks run and then jumps to the next event, so idle
 * time is free. Events with the same time run in the order in which they were scheduled, so a run depends only on its
 * seed. Scheduling, cancelling and dispatching an event each take O(log n) for n pending events.
 *
 * Nodes use plain callbacks (`at`). The harness uses promises (`after`), and their continuations run before time
 * advances. For example, code that awaits a 5 ms sleep resumes at 5 ms, and runs until it has to wait again before a
 * node's timer at 6 ms fires.
 */
import type { Clock } from '../../../base/clock.ts'
import { EventQueue, type QueueEntry } from './queue.ts'

interface ScheduledEvent extends QueueEntry {
  readonly callback: () => void
  /** Whether the callback may settle promises. */
  readonly settlesPromises: boolean
}

/** A process outside schism that shares the scheduler's clock. */
export interface ClockedProcess {
  /**
   * Runs until the time `ns`, or stops earlier after scheduling events.
   * @returns undefined if it has nothing to do before that time
   */
  runUntil(ns: number): Promise<void> | undefined
}

const WINDOW_NS = 1e9

/**
 * A simulated second had more events than any correct system produces, typically because messages multiply without
 * bound.
 */
export class EventStorm extends Error {
  readonly withinMs = WINDOW_NS / 1e6

  constructor(readonly events: number) {
    super(`${events} events within a simulated second`)
  }
}

export class Scheduler implements Clock {
  private time = 0
  /** The end of the current simulated second, in ns. The event storm check counts events per second. */
  private secondEnd = 0
  private eventsInSecond = 0
  private orders = 0
  private readonly queue = new EventQueue<ScheduledEvent>()
  /** Whether promise continuations may be pending. They must run before time advances. */
  private hasPendingPromises = true
  private realWork: Promise<unknown> | undefined
  /** How many events have happened. */
  steps = 0
  /** Gets to run before time advances. */
  companion: ClockedProcess | undefined

  /**
   * @param timeLimitNs how much virtual time one call of `run` may take
   * @param maxEventsPerSecond per simulated second
   */
  constructor(
    private readonly timeLimitNs = Number.POSITIVE_INFINITY,
    private readonly maxEventsPerSecond = Number.POSITIVE_INFINITY,
  ) {}

  now(): number {
    return this.time
  }

  /**
   * Schedules a callback that may settle promises, `ns` from now. The harness uses this.
   * @returns a function that cancels it
   */
  after(ns: number, callback: () => void): () => void {
    const step = this.push(this.time + Math.max(0, Math.ceil(ns)), callback, true)
    return () => this.cancel(step)
  }

  soon(callback: () => void): void {
    this.after(0, callback)
  }

  /**
   * Schedules a callback for the absolute time `ns`, or now if that has passed. Nodes use this; it must not settle
   * promises.
   */
  at(ns: number, callback: () => void): ScheduledEvent {
    return this.push(Math.max(this.time, Math.ceil(ns)), callback, false)
  }

  cancel(step: ScheduledEvent): void {
    this.queue.remove(step)
  }

  /** Signals that a promise was settled, so that its continuations run before time advances. */
  notifyPromiseSettled(): void {
    this.hasPendingPromises = true
  }

  /** Stops the clock until work in real time has settled. */
  standStill<T>(work: Promise<T>): Promise<T> {
    this.realWork = Promise.allSettled([this.realWork, work])
    return work
  }

  /**
   * Runs events until `work` settles.
   * @throws Error if no events are left or the time limit is reached
   * @throws EventStorm
   */
  async run<T>(work: Promise<T>): Promise<T> {
    const deadline = this.time + this.timeLimitNs
    let settled = false
    const finish = (): void => {
      settled = true
    }
    work.then(finish, finish)
    this.hasPendingPromises = true
    for (;;) {
      if (this.hasPendingPromises) {
        this.hasPendingPromises = false
        await settlePromises()
        if (settled) return work
      }
      if (this.realWork !== undefined) {
        const { realWork } = this
        this.realWork = undefined
        await realWork
        this.hasPendingPromises = true
        continue
      }
      if (this.steps % YIELD_STEPS === 0) await yieldToProcess()
      const running = this.companion?.runUntil(this.queue.peek()?.at ?? deadline)
      if (running !== undefined) await running
      const next = this.queue.pop()
      if (next === undefined) throw new Error('simulation deadlock: no events are scheduled')
      if (next.at > deadline) throw new Error(`the work still waits after ${this.timeLimitNs / 1e9} simulated seconds`)
      this.time = next.at
      this.steps++
      if (next.at >= this.secondEnd) {
        this.secondEnd = next.at + WINDOW_NS
        this.eventsInSecond = 0
      }
      if (++this.eventsInSecond > this.maxEventsPerSecond) throw new EventStorm(this.eventsInSecond)
      if (next.settlesPromises) this.hasPendingPromises = true
      next.callback()
    }
  }

  private push(at: number, callback: () => void, settlesPromises: boolean): ScheduledEvent {
    const step = { at, order: this.orders++, heapIndex: -1, callback, settlesPromises }
    this.queue.push(step)
    return step
  }
}

/** Resolves when the microtask queue is empty. */
const settlePromises = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve))

/** After this many events, the scheduler yields so that the process can handle signals, timers and worker messages. */
const YIELD_STEPS = 4096

const yieldToProcess = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
