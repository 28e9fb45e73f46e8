/**
 * Independent keys, like Jepsen's `independent`. The cost of checking grows quickly with the number of operations and
 * threads on a key, so a long run is split into many short histories. The threads form groups of bounded size. Each
 * group runs its own generator on one key, and moves to a fresh key when that generator is done.
 */
import type { Call, Key } from '../../../checkers/core/history/history.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import { sequence } from './basic.ts'
import { runOnThreadGroups, synchronize } from './threads.ts'

/**
 * Runs the generator `make(key)` for each key, and adds the key to its calls. With G groups of threads, group g works
 * on keys g, g+G, g+2G, …, and starts a key only after all calls on the previous key have completed. It never ends by
 * itself.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, limit, perKey, repeat } from 'schism'
 *
 * const reads = perKey<Call>(3, () => limit(2, repeat({ f: 'read', value: null })))
 * const calls = await dryRun(reads, { threads: 3, maxCalls: 4 })
 * assert.deepEqual(calls.map(({ key }) => key), [0, 0, 1, 1])
 * ```
 */
export const perKey = <C extends Call & { readonly key?: Key }>(
  threadsPerKey: number,
  make: (key: number) => Generator<C>,
): Generator<C> => ({
  step(context): Step<C> {
    const groups = grouped(context.threads, threadsPerKey)
    return runOnThreadGroups(
      groups.map((threads, group) => ({
        threads,
        generator: keysFrom(group, groups.length, make),
      })),
    ).step(context)
  },
  update() {
    return this
  },
})

const grouped = (threads: readonly number[], size: number): readonly (readonly number[])[] =>
  Array.from({ length: Math.ceil(threads.length / size) }, (_, group) =>
    threads.slice(group * size, (group + 1) * size),
  )

/** Works through the keys `key`, `key + stride`, … forever, creating each generator lazily. */
const keysFrom = <C extends Call>(key: number, stride: number, make: (key: number) => Generator<C>): Generator<C> =>
  lazily(() => sequence(withKey(key, make(key)), synchronize(keysFrom(key + stride, stride, make))))

const lazily = <C extends Call>(make: () => Generator<C>): Generator<C> => ({
  step: (context: Context) => make().step(context),
  update() {
    return this
  },
})

const withKey = <C extends Call>(key: number, generator: Generator<C>): Generator<C> => ({
  step(context): Step<C> {
    const step = generator.step(context)
    if (step.kind === 'done') return step
    const next = withKey(key, step.next)
    return step.kind === 'call' ? { ...step, call: { key, ...step.call }, next } : { ...step, next }
  },
  update(context, event) {
    const updated = generator.update(context, event)
    return updated === generator ? this : withKey(key, updated)
  },
})
