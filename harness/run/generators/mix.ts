/** Mixes several generators at random. */
import type { Call } from '../../../checkers/core/history/history.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import type { Stream } from '../../plugin/random.ts'
import { pickEarlierStep, wrapStep } from './basic.ts'

/**
 * Picks a generator uniformly at random for every call; list a generator twice to double its weight. Finished
 * generators are dropped. If the chosen generator has no call ready, the others are tried.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, mix, repeat, stream } from 'schism'
 *
 * const both = mix<Call>(stream(1), [repeat({ f: 'add', value: 1 }), repeat({ f: 'read', value: null })])
 * const calls = await dryRun(both)
 * assert.deepEqual(new Set(calls.map(({ f }) => f)), new Set(['add', 'read']))
 * ```
 */
export const mix = <C extends Call>(stream: Stream, generators: readonly Generator<C>[]): Generator<C> => ({
  step: (context) => stepMix(stream, generators, context),
  update(context, event) {
    const updated = generators.map((generator) => generator.update(context, event))
    return updated.every((generator, place) => generator === generators[place]) ? this : mix(stream, updated)
  },
})

const stepMix = <C extends Call>(stream: Stream, generators: readonly Generator<C>[], context: Context): Step<C> => {
  if (generators.length === 0) return { kind: 'done' }
  const [picked, rest] = stream.int(0, generators.length - 1)
  let best: Step<C> = { kind: 'done' }
  for (let turn = 0; turn < generators.length; turn++) {
    const place = (picked + turn) % generators.length
    const step = generators[place]!.step(context)
    if (step.kind === 'done') {
      if (turn === 0) return stepMix(rest, generators.toSpliced(place, 1), context)
      continue
    }
    const next = mix(rest, generators.with(place, step.next))
    best = pickEarlierStep(
      best,
      wrapStep(step, () => next),
    )
    if (step.kind === 'call' && step.at <= context.time) return best
  }
  return best
}
