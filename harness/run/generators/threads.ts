/** Generators that coordinate threads: barriers, phases, reserved thread ranges and per-thread copies. */
import type { Call, HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import { pickEarlierStep, sequence, wrapStep } from './basic.ts'

/** A barrier: starts `generator` once no earlier call is still in flight. */
export const synchronize = <C extends Call>(generator: Generator<C>): Generator<C> => ({
  step(context): Step<C> {
    const { free, threads, resting = [] } = context
    const idle = free.length + resting.filter((thread) => threads.includes(thread)).length
    if (idle < threads.length) return { kind: 'pending', next: this }
    return generator.step(context)
  },
  update(context, event) {
    const updated = generator.update(context, event)
    return updated === generator ? this : synchronize(updated)
  },
})

/**
 * Runs the generators in order. All calls of one phase complete before the next phase begins.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, milliseconds, once, phases } from 'schism'
 *
 * const calls = await dryRun(phases<Call>(once({ f: 'write', value: 1 }), once({ f: 'read', value: null })))
 * assert.deepEqual(calls.map(({ f, time }) => [f, time]), [['write', 0], ['read', milliseconds(10)]])
 * ```
 */
export const phases = <C extends Call>(...generators: readonly Generator<C>[]): Generator<C> =>
  sequence(...generators.map((one, nth) => (nth === 0 ? one : synchronize(one))))

/** A generator with the threads it may use. */
interface Share<C extends Call> {
  readonly threads: readonly number[]
  readonly generator: Generator<C>
}

/**
 * Reserves the first `count` threads for the first generator, the next range for the second, and so on. The remaining
 * threads run `otherwise`. One generator's slow calls therefore cannot starve another.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, repeat, reserve } from 'schism'
 *
 * const calls = await dryRun(reserve<Call>([[1, repeat({ f: 'add', value: 1 })]], repeat({ f: 'read', value: null })))
 * assert.ok(calls.every(({ f, process }) => f === (process === 0 ? 'add' : 'read')))
 * ```
 */
export const reserve = <C extends Call>(
  ranges: readonly (readonly [count: number, generator: Generator<C>])[],
  otherwise: Generator<C>,
): Generator<C> => ({
  step(context) {
    let from = 0
    const shares = ranges.map(([count, generator]): Share<C> => {
      const threads = context.threads.slice(from, from + count)
      from += count
      return { threads, generator }
    })
    return runOnThreadGroups([...shares, { threads: context.threads.slice(from), generator: otherwise }]).step(context)
  },
  update() {
    return this
  },
})

/**
 * Gives every thread its own copy of `generator`.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, eachThread, once } from 'schism'
 *
 * const calls = await dryRun(eachThread(once({ f: 'read', value: null })), { threads: 3 })
 * assert.deepEqual(calls.map(({ process }) => process), [0, 1, 2])
 * ```
 */
export const eachThread = <C extends Call>(generator: Generator<C>): Generator<C> => ({
  step: (context) =>
    runOnThreadGroups(context.threads.map((thread) => ({ threads: [thread], generator }))).step(context),
  update() {
    return this
  },
})

/** Runs several generators concurrently, each on its own threads. Ends when all of them are done. */
export const runOnThreadGroups = <C extends Call>(
  shares: readonly Share<C>[],
  owners: ReadonlyMap<number, number> = new Map(
    shares.flatMap(({ threads }, place) => threads.map((thread) => [thread, place])),
  ),
): Generator<C> => ({
  step: (context) => stepShared(shares, owners, context),
  update(context, event) {
    const place = ownerOf(owners, context, event)
    if (place === undefined) return this
    const { threads, generator } = shares[place]!
    const updated = generator.update(part(shares, owners, place, context), event)
    if (updated === generator) return this
    return runOnThreadGroups(shares.with(place, { threads, generator: updated }), owners)
  },
})

/** Steps the generator of the longest-idle thread first. It usually has a call ready, so the others can be skipped. */
const stepShared = <C extends Call>(
  shares: readonly Share<C>[],
  owners: ReadonlyMap<number, number>,
  context: Context,
): Step<C> => {
  let best: Step<C> = { kind: 'done' }
  const asked = new Set<number>()
  const ask = (place: number): boolean => {
    asked.add(place)
    const { threads, generator } = shares[place]!
    const step = wrapStep(generator.step(part(shares, owners, place, context)), (next) =>
      runOnThreadGroups(shares.with(place, { threads, generator: next }), owners),
    )
    best = pickEarlierStep(best, step)
    return step.kind === 'call' && step.at <= context.time
  }
  for (const thread of context.free) {
    const place = owners.get(thread)
    if (place !== undefined && !asked.has(place) && ask(place)) return best
  }
  for (let place = 0; place < shares.length; place++) if (!asked.has(place)) ask(place)
  return best
}

const part = <C extends Call>(
  shares: readonly Share<C>[],
  owners: ReadonlyMap<number, number>,
  place: number,
  context: Context,
): Context => ({
  ...context,
  threads: shares[place]!.threads,
  free: context.free.filter((thread) => owners.get(thread) === place),
})

const ownerOf = <C extends Call>(
  owners: ReadonlyMap<number, number>,
  context: Context,
  event: HistoryEvent<C>,
): number | undefined => (event.process === 'nemesis' ? undefined : owners.get(context.threadOf(event.process)))
