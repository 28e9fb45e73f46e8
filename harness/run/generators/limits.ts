/** Generators that delay calls or limit their number, duration or rate. */
import type { Call, HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import type { Stream } from '../../plugin/random.ts'
import { copyCallStep, done, wrapStep } from './basic.ts'

/**
 * Delays `generator` by `ns` nanoseconds, counted from the first step.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, later, milliseconds, once } from 'schism'
 *
 * const [read] = await dryRun(later(milliseconds(500), once({ f: 'read', value: null })))
 * assert.equal(read?.time, milliseconds(500))
 * ```
 */
export const later = <C extends Call>(ns: number, generator: Generator<C>): Generator<C> => ({
  step: (context): Step<C> => from(context.time + ns, generator).step(context),
  update() {
    return this
  },
})

const from = <C extends Call>(begin: number, generator: Generator<C>): Generator<C> => ({
  step(context): Step<C> {
    if (context.time < begin) return { kind: 'pending', until: begin, next: this }
    return generator.step(context)
  },
  update() {
    return this
  },
})

/**
 * Emits at most `count` calls from `generator`, counted across all threads.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, limit, repeat } from 'schism'
 *
 * assert.equal((await dryRun(limit(5, repeat({ f: 'read', value: null })))).length, 5)
 * ```
 */
export const limit = <C extends Call>(count: number, generator: Generator<C>): Generator<C> =>
  count <= 0 ? done : new Limit(count, generator)

class Limit<C extends Call> implements Generator<C> {
  constructor(
    private readonly count: number,
    private readonly generator: Generator<C>,
  ) {}

  step(context: Context): Step<C> {
    const step = this.generator.step(context)
    if (step.kind === 'call') return copyCallStep(step, step.at, limit(this.count - 1, step.next))
    return wrapStep(step, (next) => limit(this.count, next))
  }

  update(context: Context, event: HistoryEvent<C>): Generator<C> {
    const updated = this.generator.update(context, event)
    return updated === this.generator ? this : limit(this.count, updated)
  }
}

/**
 * Ends `generator` after `ns` nanoseconds, counted from the first step. Calls in flight are not interrupted.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, milliseconds, repeat, timeLimit } from 'schism'
 *
 * const calls = await dryRun(timeLimit(milliseconds(25), repeat({ f: 'read', value: null })), { threads: 1 })
 * assert.deepEqual(calls.map(({ time }) => time), [0, 10, 20].map(milliseconds))
 * ```
 */
export const timeLimit = <C extends Call>(ns: number, generator: Generator<C>): Generator<C> =>
  new TimeLimit(ns, generator, undefined)

class TimeLimit<C extends Call> implements Generator<C> {
  constructor(
    private readonly ns: number,
    private readonly generator: Generator<C>,
    /** The time at which the generator ends, in ns. Undefined until the first step. */
    private readonly end: number | undefined,
  ) {}

  step(context: Context): Step<C> {
    const { ns, generator, end = context.time + ns } = this
    if (context.time >= end) return { kind: 'done' }
    const step = generator.step(context)
    if (step.kind === 'done') return step
    if (step.kind === 'call')
      return step.at < end
        ? copyCallStep(step, step.at, new TimeLimit(ns, step.next, end))
        : { kind: 'pending', until: end, next: new TimeLimit(ns, generator, end) }
    const next = step.next === generator && end === this.end ? this : new TimeLimit(ns, step.next, end)
    return { kind: 'pending', until: Math.min(step.until ?? end, end), next }
  }

  update(context: Context, event: HistoryEvent<C>): Generator<C> {
    const updated = this.generator.update(context, event)
    return updated === this.generator ? this : new TimeLimit(this.ns, updated, this.end)
  }
}

/** When calls fall behind schedule, `stagger` catches up by at most this many mean intervals. */
const CATCH_UP = 10

/**
 * Spaces calls `ns` nanoseconds apart on average, across all threads. Each interval is drawn uniformly from [0, 2·ns].
 * If busy threads delay a call, later calls catch up to maintain the mean rate. The backlog is capped at ten intervals,
 * so a long stall is not followed by a long burst.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, milliseconds, repeat, stagger, stream, timeLimit } from 'schism'
 *
 * const reads = stagger(milliseconds(100), stream(1), repeat({ f: 'read', value: null }))
 * const calls = await dryRun(timeLimit(milliseconds(10_000), reads))
 * assert.ok(calls.length > 80 && calls.length < 120)
 * ```
 */
export const stagger = <C extends Call>(ns: number, stream: Stream, generator: Generator<C>): Generator<C> =>
  pace({ ns, zeroShare: 0 }, stream, generator)

/** The share of the calls that begin together with the call before them. */
const SIMULTANEOUS_SHARE = 1 / 4

/**
 * Like `stagger`, but some calls begin at the same moment, so that they race. A call to a fast system, or on virtual
 * time, takes a fraction of the mean interval, and would rarely overlap another one by chance.
 */
export const staggerInBursts = <C extends Call>(ns: number, stream: Stream, generator: Generator<C>): Generator<C> =>
  pace({ ns, zeroShare: SIMULTANEOUS_SHARE }, stream, generator)

interface Pace {
  /** The mean interval. */
  readonly ns: number
  /** The share of the intervals that are zero. The others are longer to keep the mean. */
  readonly zeroShare: number
}

const pace = <C extends Call>(
  settings: Pace,
  stream: Stream,
  generator: Generator<C>,
  nextAt?: number,
): Generator<C> => ({
  step(context): Step<C> {
    const { ns, zeroShare } = settings
    const step = generator.step(context)
    if (step.kind !== 'call') return wrapStep(step, (next) => pace(settings, stream, next, nextAt))
    const at = Math.max(step.at, nextAt ?? step.at)
    const [drawn, rest] = stream.int(0, Math.round(2 * ns))
    const interval = Math.round(Math.max(0, drawn - 2 * ns * zeroShare) / (1 - zeroShare) ** 2)
    const due = Math.max((nextAt ?? at) + interval, context.time - CATCH_UP * ns)
    return copyCallStep(step, at, pace(settings, rest, step.next, due))
  },
  update(context, event) {
    const updated = generator.update(context, event)
    return updated === generator ? this : pace(settings, stream, updated, nextAt)
  },
})
