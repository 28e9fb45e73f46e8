/**
 * Generators decide what clients do next, as pure values (after Jepsen's generators). `step` returns what to do now:
 * a call, `pending` (nothing yet; ask again after the next event or at a given time) or `done`. Generators are
 * immutable: each answer contains the generator to ask next, and an answer may be discarded. `update` returns the
 * generator's successor after an event. So generators can be tested on a simulated clock, without I/O, and one seed
 * always gives the same sequence.
 */
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import type { Settling } from '../../checkers/shared/final-events.ts'

/**
 * State of the run when a generator is asked. Thread numbers are stable; process numbers change after an
 * indeterminate operation.
 */
export interface Context {
  /** ns since the run began. */
  readonly time: number
  /** Idle threads, the longest waiting first. */
  readonly free: readonly number[]
  /** The threads that have no call in flight, but must not make one yet. They are not among `free`. */
  readonly resting?: readonly number[]
  /** All threads available to this generator. */
  readonly threads: readonly number[]
  readonly threadOf: (process: number) => number
  /** Present during the final reads. */
  readonly patience?: Patience
}

/** Lets final reads tell an effect that is late from one that is lost. */
export interface Patience {
  /** How long they may wait for a missing effect beyond the settling time, ns. Only virtual time makes that cheap. */
  readonly extraNs: number
  /** Set if they should go on for that long even if nothing seems to be missing. */
  readonly isForced: boolean
  /** Says how they stand, once they go on beyond the settling time. The history records the last report. */
  report(settling: Settling): void
}

export type Step<C extends Call = Call> =
  /** Invoke `call` at time `at` (ns, now or later) on `thread`, which is free. */
  | {
      readonly kind: 'call'
      readonly call: C
      readonly at: number
      readonly thread: number
      readonly next: Generator<C>
    }
  /** Nothing until the time `until` (ns) or the next event, whichever comes first. */
  | { readonly kind: 'pending'; readonly until?: number; readonly next: Generator<C> }
  | { readonly kind: 'done' }

export interface Generator<C extends Call = Call> {
  step(context: Context): Step<C>
  /** Called with every event of the client processes, including invocations, in order. */
  update(context: Context, event: HistoryEvent<C>): Generator<C>
}
