import { copyCallStep, done, wrapStep } from './basic.ts';
/**
 * Delays `generator` by `ns` nanoseconds, counted from the first step.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, later, milliseconds, once } from 'schism/generators'
 *
 * const [read] = await dryRun(later(milliseconds(500), once({ f: 'read', value: null })))
 * assert.equal(read?.time, milliseconds(500))
 * ```
 */
export const later = (ns, generator) => ({
    step: (context) => from(context.time + ns, generator).step(context),
    update() {
        return this;
    },
});
const from = (begin, generator) => ({
    step(context) {
        if (context.time < begin)
            return { kind: 'pending', until: begin, next: this };
        return generator.step(context);
    },
    update() {
        return this;
    },
});
/**
 * Emits at most `count` calls from `generator`, counted across all threads.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, limit, repeat } from 'schism/generators'
 *
 * assert.equal((await dryRun(limit(5, repeat({ f: 'read', value: null })))).length, 5)
 * ```
 */
export const limit = (count, generator) => count <= 0 ? done : new Limit(count, generator);
class Limit {
    count;
    generator;
    constructor(count, generator) {
        this.count = count;
        this.generator = generator;
    }
    step(context) {
        const step = this.generator.step(context);
        if (step.kind === 'call')
            return copyCallStep(step, step.at, limit(this.count - 1, step.next));
        return wrapStep(step, (next) => limit(this.count, next));
    }
    update(context, event) {
        const updated = this.generator.update(context, event);
        return updated === this.generator ? this : limit(this.count, updated);
    }
}
/**
 * Ends `generator` after `ns` nanoseconds, counted from the first step. Calls in flight are not interrupted.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, milliseconds, repeat, timeLimit } from 'schism/generators'
 *
 * const calls = await dryRun(timeLimit(milliseconds(25), repeat({ f: 'read', value: null })), { threads: 1 })
 * assert.deepEqual(calls.map(({ time }) => time), [0, 10, 20].map(milliseconds))
 * ```
 */
export const timeLimit = (ns, generator) => new TimeLimit(ns, generator, undefined);
class TimeLimit {
    ns;
    generator;
    end;
    constructor(ns, generator, 
    /** The time at which the generator ends, in ns. Undefined until the first step. */
    end) {
        this.ns = ns;
        this.generator = generator;
        this.end = end;
    }
    step(context) {
        const { ns, generator, end = context.time + ns } = this;
        if (context.time >= end)
            return { kind: 'done' };
        const step = generator.step(context);
        if (step.kind === 'done')
            return step;
        if (step.kind === 'call')
            return step.at < end
                ? copyCallStep(step, step.at, new TimeLimit(ns, step.next, end))
                : { kind: 'pending', until: end, next: new TimeLimit(ns, generator, end) };
        const next = step.next === generator && end === this.end ? this : new TimeLimit(ns, step.next, end);
        return { kind: 'pending', until: Math.min(step.until ?? end, end), next };
    }
    update(context, event) {
        const updated = this.generator.update(context, event);
        return updated === this.generator ? this : new TimeLimit(this.ns, updated, this.end);
    }
}
/** When calls fall behind schedule, `stagger` catches up by at most this many mean intervals. */
const CATCH_UP = 10;
/**
 * Spaces calls `ns` nanoseconds apart on average, across all threads. Each interval is drawn uniformly from [0, 2·ns]. If
 * busy threads delay a call, later calls catch up to maintain the mean rate. The backlog is capped at ten intervals, so a
 * long stall is not followed by a long burst.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, milliseconds, repeat, stagger, stream, timeLimit } from 'schism/generators'
 *
 * const reads = stagger(milliseconds(100), stream(1), repeat({ f: 'read', value: null }))
 * const calls = await dryRun(timeLimit(milliseconds(10_000), reads))
 * assert.ok(calls.length > 80 && calls.length < 120)
 * ```
 */
export const stagger = (ns, stream, generator, nextAt) => ({
    step(context) {
        const step = generator.step(context);
        if (step.kind !== 'call')
            return wrapStep(step, (next) => stagger(ns, stream, next, nextAt));
        const at = Math.max(step.at, nextAt ?? step.at);
        const [interval, rest] = stream.int(0, Math.round(2 * ns));
        const due = Math.max((nextAt ?? at) + interval, context.time - CATCH_UP * ns);
        return copyCallStep(step, at, stagger(ns, rest, step.next, due));
    },
    update(context, event) {
        const updated = generator.update(context, event);
        return updated === generator ? this : stagger(ns, stream, updated, nextAt);
    },
});
