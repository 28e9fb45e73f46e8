const finished = { kind: 'done' };
/** The empty generator: it emits no calls. */
export const done = { step: () => finished, update: () => done };
/**
 * Generates calls from a state. `next` returns a call and the next state, or undefined to finish. Each call goes immediately
 * to the thread that has been idle longest.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, iterate } from 'schism/generators'
 *
 * const adds = iterate(1, (n) => (n > 3 ? undefined : [{ f: 'add', value: n }, n + 1]))
 * assert.deepEqual((await dryRun(adds)).map(({ value }) => value), [1, 2, 3])
 * ```
 */
export const iterate = (state, next) => new Iterate(state, next);
/** A mutable wrapper around an immutable random stream: each call returns the next random number. */
export class Draws {
    stream;
    constructor(stream) {
        this.stream = stream;
    }
    /** Draws an integer between `least` and `most`, inclusive. */
    int(least, most) {
        const [drawn, rest] = this.stream.int(least, most);
        this.stream = rest;
        return drawn;
    }
}
/**
 * Generates calls forever from a state and random numbers. `next` returns a call and the next state.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, iterateRandomly, stream } from 'schism/generators'
 *
 * const writes = iterateRandomly(stream(1), 0, (draws, n) => [{ f: 'write', key: draws.int(0, 4), value: n }, n + 1])
 * assert.equal(new Set((await dryRun(writes)).map(({ key }) => key)).size, 5)
 * ```
 */
export const iterateRandomly = (stream, state, next) => iterate([stream, state], ([rest, before]) => {
    const draws = new Draws(rest);
    const [call, after] = next(draws, before);
    return [call, [draws.stream, after]];
});
/**
 * Implements `iterate`. Every call creates a new generator, so this is a class: an instance is cheaper than an object of
 * closures.
 */
class Iterate {
    state;
    next;
    constructor(state, next) {
        this.state = state;
        this.next = next;
    }
    step(context) {
        const thread = context.free[0];
        if (thread === undefined)
            return { kind: 'pending', next: this };
        const made = this.next(this.state);
        if (made === undefined)
            return finished;
        const next = new Iterate(made[1], this.next);
        return { kind: 'call', call: made[0], at: context.time, thread, next };
    }
    update() {
        return this;
    }
}
/**
 * Repeats the same call forever.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, repeat } from 'schism/generators'
 *
 * const calls = await dryRun(repeat({ f: 'read', value: null }), { maxCalls: 2 })
 * assert.deepEqual(calls.map(({ f }) => f), ['read', 'read'])
 * ```
 */
export const repeat = (call) => iterate(0, () => [call, 0]);
/**
 * Emits a single call.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, once } from 'schism/generators'
 *
 * assert.equal((await dryRun(once({ f: 'read', value: null }))).length, 1)
 * ```
 */
export const once = (call) => iterate(false, (asked) => (asked ? undefined : [call, true]));
/**
 * Runs the generators in order. Each starts as soon as the previous one is done, even if calls are still in flight.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, once, sequence } from 'schism/generators'
 *
 * const calls = await dryRun(sequence<Call>(once({ f: 'write', value: 1 }), once({ f: 'read', value: null })))
 * assert.deepEqual(calls.map(({ f, time }) => [f, time]), [['write', 0], ['read', 0]])
 * ```
 */
export const sequence = (...generators) => {
    const [first, ...rest] = generators;
    if (first === undefined)
        return done;
    if (rest.length === 0)
        return first; // No wrapper, so infinite chains do not nest ever deeper.
    return {
        step: (context) => wrapStep(first.step(context), (next) => sequence(next, ...rest), () => sequence(...rest).step(context)),
        update(context, event) {
            const updated = first.update(context, event);
            return updated === first ? this : sequence(updated, ...rest);
        },
    };
};
/** Turns a child generator's step into its parent's step, by wrapping the next generator with `around`. */
export const wrapStep = (step, around, whenDone = () => finished) => step.kind === 'done'
    ? whenDone()
    : step.kind === 'call'
        ? copyCallStep(step, step.at, around(step.next))
        : { ...step, next: around(step.next) };
/** Copies a call step with a new time and next generator. An object spread would dominate the cost of a step. */
export const copyCallStep = ({ call, thread }, at, next) => ({ kind: 'call', call, at, thread, next });
/**
 * Returns the step that should happen first. A call beats a pending step, which beats `done`. Between two calls or two
 * pending steps, the earlier time wins. Ties go to `a`.
 */
export const pickEarlierStep = (a, b) => {
    if (a.kind === 'done')
        return b;
    if (b.kind === 'done')
        return a;
    if (a.kind === 'call')
        return b.kind === 'call' && b.at < a.at ? b : a;
    if (b.kind === 'call')
        return b;
    return (b.until ?? Number.POSITIVE_INFINITY) < (a.until ?? Number.POSITIVE_INFINITY) ? b : a;
};
