/**
 * All randomness of a run comes from one seed. `fork` returns an independent stream for a label, so that an
 * additional draw in one place changes nothing elsewhere: one more client operation does not move the faults.
 */
import { createHash } from 'node:crypto'
import { uniformFloat64 } from 'pure-rand/distribution/uniformFloat64'
import { uniformInt } from 'pure-rand/distribution/uniformInt'
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus'
import type { Random, Stream } from '../plugin/random.ts'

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
export const random = (seed: number): Random => {
  const generator = xoroshiro128plus(seed | 0)
  const int = (from: number, to: number): number => uniformInt(generator, from, to)
  return {
    seed,
    int,
    float: () => uniformFloat64(generator),
    ...deriveFromInt(int),
    fork: (label) => random(createHash('sha256').update(`${seed}/${label}`).digest().readInt32LE(0)),
  }
}

/** The methods of `Random` that only draw integers. */
export const deriveFromInt = (int: Random['int']): Pick<Random, 'pick' | 'shuffle'> => {
  const shuffle = <T>(items: readonly T[]): T[] => {
    const shuffled = [...items]
    for (let last = shuffled.length - 1; last > 0; last--) {
      const other = int(0, last)
      ;[shuffled[last], shuffled[other]] = [shuffled[other]!, shuffled[last]!]
    }
    return shuffled
  }
  return {
    pick: (items) => {
      if (items.length === 0) throw new RangeError('pick from no items')
      return items[int(0, items.length - 1)]!
    },
    shuffle,
  }
}

/**
 * The immutable random stream of a seed, for generators. In a workload, the seed is `random.seed` of the plan's
 * context.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { stream } from 'schism'
 *
 * const dice = stream(42)
 * const [first, rest] = dice.int(1, 6)
 * assert.equal(dice.int(1, 6)[0], first) // The next number comes from `rest`.
 * assert.ok(rest.int(1, 6)[0] <= 6)
 * ```
 */
export const stream = (seed: number): Stream => streamOf(xoroshiro128plus(seed | 0))

const streamOf = (generator: ReturnType<typeof xoroshiro128plus>): Stream => ({
  int: (from, to) => {
    const next = generator.clone()
    return [uniformInt(next, from, to), streamOf(next)]
  },
})
