/**
 * All randomness of a run comes from one seed. `fork` returns an independent stream for a label, so that an
 * additional draw in one place changes nothing elsewhere: one more client operation does not move the faults.
 */
import { createHash } from 'node:crypto';
import { uniformFloat64 } from 'pure-rand/distribution/uniformFloat64';
import { uniformInt } from 'pure-rand/distribution/uniformInt';
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus';
/**
 * Creates a random generator from a seed, which may be any integer. Use it to test plug-ins; a run provides their own.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { random } from 'schism'
 *
 * assert.equal(random(7).fork('keys').int(0, 999), random(7).fork('keys').int(0, 999))
 * ```
 */
export const random = (seed) => {
    const generator = xoroshiro128plus(seed | 0);
    const int = (from, to) => uniformInt(generator, from, to);
    const shuffle = (items) => {
        const shuffled = [...items];
        for (let last = shuffled.length - 1; last > 0; last--) {
            const other = int(0, last);
            [shuffled[last], shuffled[other]] = [shuffled[other], shuffled[last]];
        }
        return shuffled;
    };
    return {
        seed,
        int,
        float: () => uniformFloat64(generator),
        pick: (items) => {
            if (items.length === 0)
                throw new RangeError('pick from no items');
            return items[int(0, items.length - 1)];
        },
        shuffle,
        fork: (label) => random(createHash('sha256').update(`${seed}/${label}`).digest().readInt32LE(0)),
    };
};
/**
 * The immutable random stream of a seed, for generators. In a workload, the seed is `random.seed` of the plan's context.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { stream } from 'schism/generators'
 *
 * const dice = stream(42)
 * const [first, rest] = dice.int(1, 6)
 * assert.equal(dice.int(1, 6)[0], first) // The next number comes from `rest`.
 * assert.ok(rest.int(1, 6)[0] <= 6)
 * ```
 */
export const stream = (seed) => streamOf(xoroshiro128plus(seed | 0));
const streamOf = (generator) => ({
    int: (from, to) => {
        const next = generator.clone();
        return [uniformInt(next, from, to), streamOf(next)];
    },
});
