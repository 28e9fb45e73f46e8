/** Keeps single clients from making calls for a while, whatever their generator asks for. */
import { isDeepStrictEqual } from 'node:util'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { milliseconds } from '../base/clock.ts'
import type { Context, Generator } from '../plugin/generator.ts'

export interface Gate {
  /** The time from which a thread may call, ns. */
  idleUntil(thread: number, now: number): number
  /** Gets each invocation and completion. */
  handleEvent(event: HistoryEvent, context: Context): void
}

/** Hides each thread from the generator while the gate keeps it idle. */
export const withIdleThreads = (inner: Generator, gate: Gate): Generator => ({
  step(context) {
    const times = context.free.map((thread) => gate.idleUntil(thread, context.time))
    const free = context.free.filter((_, nth) => times[nth]! <= context.time)
    const resting = context.free.filter((_, nth) => times[nth]! > context.time)
    const step = inner.step({ ...context, free, resting })
    if (step.kind === 'done') return step
    const until = Math.min(...times.filter((time) => time > context.time))
    const next = withIdleThreads(step.next, gate)
    if (step.kind === 'pending') return { ...step, until: Math.min(until, step.until ?? until), next }
    return step.at <= until ? { ...step, next } : { kind: 'pending', until, next: this }
  },
  update(context, event) {
    gate.handleEvent(event, context)
    return withIdleThreads(inner.update(context, event), gate)
  },
})

/** A client polls if each of its results equals one of this many before it. */
const REMEMBERED_RESULTS = 3
/** The first repetitions are free. Each further one adds to the pause, up to a limit. */
const BACK_OFF = { free: 20, stepMs: 2, maxMs: 100 }
/** A generator that pauses this long by itself keeps its own pace, on which its checker may rely. */
const OWN_PAUSE_MS = 10

/**
 * Slows down the clients that get the same results over and over. On virtual time, a call may take only microseconds,
 * so a client that waits a minute for a lost message would poll for many minutes of real time.
 */
export class PollingGate implements Gate {
  private readonly threads = new Map<number, { results: readonly unknown[]; repeats: number; idleUntil: number }>()

  idleUntil(thread: number): number {
    return this.threads.get(thread)?.idleUntil ?? 0
  }

  handleEvent({ type, f, key, value, process }: HistoryEvent, { time, threadOf }: Context): void {
    const thread = threadOf(process as number)
    if (type === 'invoke') {
      if (time >= this.idleUntil(thread) + milliseconds(OWN_PAUSE_MS)) this.threads.delete(thread)
      return
    }
    const result = [type, f, key, value]
    const before = this.threads.get(thread)
    const repeats = before?.results.some((one) => isDeepStrictEqual(one, result)) ? before.repeats + 1 : 0
    const pauseMs = Math.min(BACK_OFF.maxMs, BACK_OFF.stepMs * Math.max(0, repeats - BACK_OFF.free))
    const results = [...(before?.results ?? []), result].slice(-REMEMBERED_RESULTS)
    this.threads.set(thread, { results, repeats, idleUntil: time + milliseconds(pauseMs) })
  }
}
