/** Generates small random histories for tests, in which threads invoke and complete operations in any order. */
import * as fc from 'fast-check'
import { type EventInput, History, type Key, type OpType } from '../core/history/history.ts'

export interface GeneratedCall {
  readonly f: string
  readonly key?: Key
  readonly value: unknown
}

/** An operation that was invoked and has not completed. */
interface Pending<C, E> {
  readonly call: C
  /** Whether the operation took effect at its invocation. */
  readonly early: boolean
  /** Applies the operation if it has not been applied yet, and returns its result. */
  readonly effect: () => E
}

interface Clients<S, C extends GeneratedCall, E> {
  readonly threads: number
  /** The maximum number of operations to invoke. */
  readonly maxOperations?: number
  /**
   * If true, operations that are still pending after the last step are completed too, using that step's random values.
   */
  readonly completes?: boolean
  readonly invoke: (step: S) => C
  readonly perform: (call: C) => E
  readonly complete: (
    step: S,
    pending: Pending<C, E>,
  ) => { readonly type: OpType; readonly value: unknown; readonly error?: string }
}

/** Turns steps into events. Each step completes the pending operation of its thread, or else invokes a new one. */
export const interleave = <S extends { readonly thread: number }, C extends GeneratedCall, E>(
  steps: readonly (S & { readonly early?: boolean })[],
  { threads, maxOperations = steps.length, completes, invoke, perform, complete }: Clients<S, C, E>,
): EventInput[] => {
  const processes = Array.from({ length: threads }, (_, thread) => thread)
  const open = new Map<number, Pending<C, E>>()
  let invoked = 0
  const take = (step: S & { readonly early?: boolean }): EventInput[] => {
    const { thread, early = false } = step
    const process = processes[thread]!
    const pending = open.get(thread)
    if (pending !== undefined) {
      open.delete(thread)
      const completion = complete(step, pending)
      if (completion.type === 'info') processes[thread]! += threads
      return [{ ...pending.call, process, ...completion }]
    }
    if (invoked++ >= maxOperations) return []
    const call = invoke(step)
    let done: { readonly effect: E } | undefined
    const effect = (): E => {
      done ??= { effect: perform(call) }
      return done.effect
    }
    if (early) effect()
    open.set(thread, { call, early, effect })
    return [{ ...call, process, type: 'invoke' }]
  }
  const events = steps.flatMap(take)
  for (const thread of completes ? open.keys() : []) events.push(...take({ ...steps.at(-1)!, thread }))
  return events
}

export interface InterleavingOptions {
  readonly call: fc.Arbitrary<GeneratedCall>
  /** Returns the result of a successful call. `pick` is a random integer from 0 to 99. */
  readonly answer: (call: GeneratedCall, pick: number) => unknown
  /** The maximum number of events. */
  readonly maxEvents: number
  /** The number of concurrent threads. Default: 3. */
  readonly threads?: number
}

/**
 * Random histories of arbitrary operations. Results come from a small range, so that valid and invalid histories are
 * about equally common. One operation in ten is indeterminate, and one in ten fails. Events are 1 ms apart.
 */
export const interleavings = ({ call, answer, maxEvents, threads = 3 }: InterleavingOptions): fc.Arbitrary<History> =>
  fc
    .array(fc.record({ thread: fc.nat(threads - 1), call, fate: fc.nat(9), pick: fc.nat(99) }), {
      minLength: 1,
      maxLength: maxEvents,
    })
    .map((steps) => {
      const events = interleave(steps, {
        threads,
        invoke: (step) => step.call,
        perform: () => undefined,
        complete: ({ fate, pick }, pending) =>
          fate > 1
            ? { type: 'ok', value: answer(pending.call, pick) }
            : { type: fate === 0 ? 'info' : 'fail', value: pending.call.value },
      })
      return History.from(events.map((event, at) => ({ ...event, time: at * 1e6 })))
    })
