/** For tests: random small histories of threads that invoke and complete operations in any order. */
import fc from 'fast-check'
import { type EventInput, History, type Key, type OpType } from '../core/history/history.ts'

export interface Drawn {
  readonly f: string
  readonly key?: Key
  readonly value: unknown
}

/** An operation that was invoked and has not completed. */
interface Pending<C, E> {
  readonly call: C
  /** Whether it took effect at its invocation. */
  readonly early: boolean
  /** What it did; without a call it may not have happened. It takes effect once. */
  readonly effect: () => E
}

interface Clients<S, C extends Drawn, E> {
  readonly threads: number
  /** How many operations are invoked at most. */
  readonly most?: number
  /** Whether those that are open in the end complete, as in the last step. */
  readonly completes?: boolean
  readonly invoke: (step: S) => C
  readonly perform: (call: C) => E
  readonly complete: (
    step: S,
    pending: Pending<C, E>,
  ) => { readonly type: OpType; readonly value: unknown; readonly error?: string }
}

/** Each step invokes the next operation of its thread, or completes the open one. */
export const play = <S extends { readonly thread: number }, C extends Drawn, E>(
  steps: readonly (S & { readonly early?: boolean })[],
  { threads, most = steps.length, completes, invoke, perform, complete }: Clients<S, C, E>,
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
    if (invoked++ >= most) return []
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
  for (const thread of completes ? open.keys() : [])
    events.push(...take({ ...steps.at(-1)!, thread }))
  return events
}

export interface Interleaving {
  readonly call: fc.Arbitrary<Drawn>
  /** What an ok completion says; `pick` is 0 to 99. */
  readonly answer: (call: Drawn, pick: number) => unknown
  /** The longest history, in events. */
  readonly most: number
  /** How many threads there are; 3 unless given. */
  readonly threads?: number
}

/**
 * Histories of any operations. Answers are drawn from few values, so that about as many histories are right as wrong. One in
 * ten operations stays indeterminate, one in ten fails. Times are positions in ms.
 */
export const interleavings = ({
  call,
  answer,
  most,
  threads = 3,
}: Interleaving): fc.Arbitrary<History> =>
  fc
    .array(fc.record({ thread: fc.nat(threads - 1), call, fate: fc.nat(9), pick: fc.nat(99) }), {
      minLength: 1,
      maxLength: most,
    })
    .map((steps) => {
      const events = play(steps, {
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
