/**
 * Emits a fixed list of calls, each on a given thread at a given time. Used to replay all or part of a recorded run.
 */
import type { Call } from '../../../checkers/core/history/history.ts'
import type { Generator, Step } from '../../plugin/generator.ts'

/** One call of a script. */
export interface ScriptedCall<C extends Call = Call> {
  readonly thread: number
  /** Nanoseconds after the generator's first step. */
  readonly at: number
  /** The call is left out if its thread is still busy this many nanoseconds after `at`. */
  readonly maxWait?: number
  readonly call: C
}

/** Emits the calls, which must be sorted by time. A call whose thread is busy waits until that thread is free. */
export const script = <C extends Call>(calls: readonly ScriptedCall<C>[], start?: number): Generator<C> => ({
  step(context): Step<C> {
    if (calls.length === 0) return { kind: 'done' }
    // Fix the start time now. Otherwise it would move on every step until the first call is due.
    if (start === undefined) return { kind: 'pending', until: context.time, next: script(calls, context.time) }
    const place = calls.findIndex(({ thread }) => context.free.includes(thread))
    if (place === -1) return { kind: 'pending', next: this }
    const { thread, at, maxWait = Infinity, call } = calls[place]!
    const next = script(calls.toSpliced(place, 1), start)
    if (context.time > start + at + maxWait) return next.step(context)
    return { kind: 'call', call, at: Math.max(start + at, context.time), thread, next }
  },
  update() {
    return this
  },
})
