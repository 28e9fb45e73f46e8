/** Basic generators: the empty generator, single and repeated calls, calls computed from a state, and sequences. */
import type { Call } from '../../../checkers/core/history/history.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import type { Stream } from '../../plugin/random.ts'

const finished: Step<never> = { kind: 'done' }

/** The empty generator: it emits no calls. */
export const done: Generator<never> = { step: () => finished, update: () => done }

/**
 * Generates calls from a state. `next` returns a call and the next state, or undefined to finish. Each call goes
 * immediately to the thread that has been idle longest.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, iterate } from 'schism'
 *
 * const adds = iterate(1, (n) => (n > 3 ? undefined : [{ f: 'add', value: n }, n + 1]))
 * assert.deepEqual((await dryRun(adds)).map(({ value }) => value), [1, 2, 3])
 * ```
 */
export const iterate = <S, C extends Call>(state: S, next: (state: S) => readonly [C, S] | undefined): Generator<C> =>
  new Iterate(state, next)

/** A mutable wrapper around an immutable random stream: each call returns the next random number. */
export class Draws {
  constructor(public stream: Stream) {}

  /** Draws an integer between `least` and `most`, inclusive. */
  int(least: number, most: number): number {
    const [drawn, rest] = this.stream.int(least, most)
    this.stream = rest
    return drawn
  }
}

/**
 * Generates calls forever from a state and random numbers. `next` returns a call and the next state.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, iterateRandomly, stream } from 'schism'
 *
 * const writes = iterateRandomly(stream(1), 0, (draws, n) => [{ f: 'write', key: draws.int(0, 4), value: n }, n + 1])
 * assert.equal(new Set((await dryRun(writes)).map(({ key }) => key)).size, 5)
 * ```
 */
export const iterateRandomly = <S, C extends Call>(
  stream: Stream,
  state: S,
  next: (draws: Draws, state: S) => readonly [C, S],
): Generator<C> =>
  iterate<readonly [Stream, S], C>([stream, state], ([rest, before]) => {
    const draws = new Draws(rest)
    const [call, after] = next(draws, before)
    return [call, [draws.stream, after]]
  })

/**
 * Implements `iterate`. Every call creates a new generator, so this is a class: an instance is cheaper than an object
 * of closures.
 */
class Iterate<S, C extends Call> implements Generator<C> {
  constructor(
    private readonly state: S,
    private readonly next: (state: S) => readonly [C, S] | undefined,
  ) {}

  step(context: Context): Step<C> {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const made = this.next(this.state)
    if (made === undefined) return finished
    const next = new Iterate(made[1], this.next)
    return { kind: 'call', call: made[0], at: context.time, thread, next }
  }

  update(): Generator<C> {
    return this
  }
}

/**
 * Repeats the same call forever.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, repeat } from 'schism'
 *
 * const calls = await dryRun(repeat({ f: 'read', value: null }), { maxCalls: 2 })
 * assert.deepEqual(calls.map(({ f }) => f), ['read', 'read'])
 * ```
 */
export const repeat = <C extends Call>(call: C): Generator<C> => iterate(0, () => [call, 0])

/**
 * Emits a single call.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, once } from 'schism'
 *
 * assert.equal((await dryRun(once({ f: 'read', value: null }))).length, 1)
 * ```
 */
export const once = <C extends Call>(call: C): Generator<C> =>
  iterate(false, (asked) => (asked ? undefined : [call, true]))

/**
 * Runs the generators in order. Each starts as soon as the previous one is done, even if calls are still in flight.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, once, sequence } from 'schism'
 *
 * const calls = await dryRun(sequence<Call>(once({ f: 'write', value: 1 }), once({ f: 'read', value: null })))
 * assert.deepEqual(calls.map(({ f, time }) => [f, time]), [['write', 0], ['read', 0]])
 * ```
 */
export const sequence = <C extends Call>(...generators: readonly Generator<C>[]): Generator<C> => {
  const [first, ...rest] = generators
  if (first === undefined) return done
  if (rest.length === 0) return first // No wrapper, so infinite chains do not nest ever deeper.
  return {
    step: (context) =>
      wrapStep(
        first.step(context),
        (next) => sequence(next, ...rest),
        () => sequence(...rest).step(context),
      ),
    update(context, event) {
      const updated = first.update(context, event)
      return updated === first ? this : sequence(updated, ...rest)
    },
  }
}

/** Turns a child generator's step into its parent's step, by wrapping the next generator with `around`. */
export const wrapStep = <C extends Call>(
  step: Step<C>,
  around: (next: Generator<C>) => Generator<C>,
  whenDone: () => Step<C> = () => finished,
): Step<C> =>
  step.kind === 'done'
    ? whenDone()
    : step.kind === 'call'
      ? copyCallStep(step, step.at, around(step.next))
      : copyPendingStep(step, around(step.next))

const copyPendingStep = <C extends Call>({ until }: { readonly until?: number }, next: Generator<C>): Step<C> =>
  until === undefined ? { kind: 'pending', next } : { kind: 'pending', until, next }

/** Copies a call step with a new time and next generator. An object spread would dominate the cost of a step. */
export const copyCallStep = <C extends Call>(
  { call, thread }: Step<C> & { readonly kind: 'call' },
  at: number,
  next: Generator<C>,
): Step<C> => ({ kind: 'call', call, at, thread, next })

/**
 * Returns the step that should happen first. A call beats a pending step, which beats `done`. Between two calls or two
 * pending steps, the earlier time wins. Ties go to `a`.
 */
export const pickEarlierStep = <C extends Call>(a: Step<C>, b: Step<C>): Step<C> => {
  if (a.kind === 'done') return b
  if (b.kind === 'done') return a
  if (a.kind === 'call') return b.kind === 'call' && b.at < a.at ? b : a
  if (b.kind === 'call') return b
  return (b.until ?? Number.POSITIVE_INFINITY) < (a.until ?? Number.POSITIVE_INFINITY) ? b : a
}
