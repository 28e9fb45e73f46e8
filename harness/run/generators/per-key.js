import { sequence } from './basic.ts';
import { runOnThreadGroups, synchronize } from './threads.ts';
/**
 * Runs the generator `make(key)` for each key, and adds the key to its calls. With G groups of threads, group g works on
 * keys g, g+G, g+2G, …, and starts a key only after all calls on the previous key have completed. It never ends by itself.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, limit, perKey, repeat } from 'schism/generators'
 *
 * const reads = perKey<Call>(3, () => limit(2, repeat({ f: 'read', value: null })))
 * const calls = await dryRun(reads, { threads: 3, maxCalls: 4 })
 * assert.deepEqual(calls.map(({ key }) => key), [0, 0, 1, 1])
 * ```
 */
export const perKey = (threadsPerKey, make) => ({
    step(context) {
        const groups = grouped(context.threads, threadsPerKey);
        return runOnThreadGroups(groups.map((threads, group) => ({
            threads,
            generator: keysFrom(group, groups.length, make),
        }))).step(context);
    },
    update() {
        return this;
    },
});
const grouped = (threads, size) => Array.from({ length: Math.ceil(threads.length / size) }, (_, group) => threads.slice(group * size, (group + 1) * size));
/** Works through the keys `key`, `key + stride`, … forever, creating each generator lazily. */
const keysFrom = (key, stride, make) => lazily(() => sequence(withKey(key, make(key)), synchronize(keysFrom(key + stride, stride, make))));
const lazily = (make) => ({
    step: (context) => make().step(context),
    update() {
        return this;
    },
});
const withKey = (key, generator) => ({
    step(context) {
        const step = generator.step(context);
        if (step.kind === 'done')
            return step;
        const next = withKey(key, step.next);
        return step.kind === 'call' ? { ...step, call: { key, ...step.call }, next } : { ...step, next };
    },
    update(context, event) {
        const updated = generator.update(context, event);
        return updated === generator ? this : withKey(key, updated);
    },
});
