/**
 * Final reads. They repeat until all threads agree and no update is missing, so a late update is not reported as lost.
 */
import type { Call, HistoryEvent, Key } from '../../../checkers/core/history/history.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import { done, repeat, sequence } from './basic.ts'
import { later, limit, timeLimit } from './limits.ts'
import { eachThread } from './threads.ts'

/**
 * Emits calls from `generator` until one of them completes with `ok`. Only the threads running its calls are watched,
 * so an `ok` for an operation of another generator does not end it.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, repeat, untilOk } from 'schism'
 *
 * let tries = 0
 * const answer = () => (++tries < 3 ? assert.fail('no leader') : null)
 * const calls = await dryRun(untilOk(repeat({ f: 'read', value: null })), { threads: 1, answer })
 * assert.equal(calls.length, 3)
 * ```
 */
export const untilOk = <C extends Call>(
  generator: Generator<C>,
  threads: ReadonlySet<number> = new Set(),
): Generator<C> => ({
  step(context): Step<C> {
    const step = generator.step(context)
    if (step.kind === 'done') return step
    const watched = step.kind === 'call' ? new Set([...threads, step.thread]) : threads
    return { ...step, next: untilOk(step.next, watched) }
  },
  update(context, event) {
    if (event.process === 'nemesis') return this
    const thread = context.threadOf(event.process)
    if (event.type === 'ok' && threads.has(thread)) return done
    const watched = new Set(threads)
    if (event.type !== 'invoke') watched.delete(thread)
    return untilOk(generator.update(context, event), watched)
  },
})

/** Maximum attempts per thread for each read. */
const TRIES = 10
/** How long replicas get to converge before they are read again. */
const PAUSE_NS = milliseconds(250)

/**
 * Final reads: every thread makes each of these reads, and tries it up to ten times until it succeeds.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, readByAll } from 'schism'
 *
 * const reads = ['x', 'y'].map((key) => ({ f: 'read', key, value: null }))
 * assert.equal((await dryRun(readByAll(reads), { threads: 3 })).length, 6)
 * ```
 */
export const readByAll = <C extends Call>(reads: readonly C[]): Generator<C> =>
  eachThread(sequence(...reads.map((read) => untilOk(limit(TRIES, repeat(read))))))

/** Time limit for reading all keys. Without it, an unresponsive node would delay the end of the run once per key. */
const KEYS_NS = milliseconds(30_000)

/** Final reads for registers: every thread reads every key, within a total of 30 seconds. */
export const readKeys = <C extends Call>(reads: readonly C[]): Generator<C> => timeLimit(KEYS_NS, readByAll(reads))

export interface Agreement<C extends Call> {
  readonly reads: readonly C[]
  /**
   * Maps a read's result to a string that is equal for equal states. Returns undefined if the state cannot be final.
   */
  readonly seen: (value: C['value']) => string | undefined
  /** Counts the acknowledged updates missing from a read. They may only be late, so such a read is repeated. */
  readonly countMissing?: (value: C['value'], key: Key | undefined) => number
  /** The settling time: how long the threads may disagree or miss updates, in nanoseconds. */
  readonly withinNs: number
  /**
   * Whether the consistency model forbids an update to become visible late. If so, a missing update is already a
   * violation. Reads then repeat only while updates keep arriving, to distinguish late updates from lost updates.
   */
  readonly isLateWrong?: boolean
  /** Creates the generator for one round of reads. Default: `readByAll`. */
  readonly readRound?: (reads: readonly C[]) => Generator<C>
}

/** Returns a string that identifies the numbers regardless of their order. */
export const unorderedKey = (numbers: readonly number[]): string => Float64Array.from(numbers).sort().join()

/**
 * Reads in rounds until the threads agree on every key and no update is missing. After the first round, only the keys
 * with conflicting or incomplete results are read again. If they never converge, the last round is the first one that
 * begins after the settling time.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import type { Call } from 'schism'
 * import { dryRun, milliseconds, untilAgreed } from 'schism'
 *
 * const final = untilAgreed<Call>({ reads: [{ f: 'read', value: null }], seen: String, withinNs: milliseconds(5000) })
 * // The two replicas differ in the first round, and agree in the second.
 * const answers = [1, 2, 2, 2]
 * assert.equal((await dryRun(final, { threads: 2, answer: () => answers.shift() })).length, 4)
 * ```
 */
export const untilAgreed = <C extends Call>(agreement: Agreement<C>): Generator<C> =>
  new Rounds(agreement, {
    reads: (agreement.readRound ?? readByAll)(agreement.reads),
    answers: new Map(),
    missingBefore: Number.POSITIVE_INFINITY,
    isLast: agreement.withinNs <= 0,
    end: undefined,
  })

/** The combined results for one key in one round. */
interface Answers {
  /** The state that all reads of the key returned. Undefined if two reads differ. */
  readonly state: string | undefined
  /** The largest number of updates missing from any one read. */
  readonly missing: number
}

interface Round<C extends Call> {
  readonly reads: Generator<C>
  readonly answers: ReadonlyMap<Key | undefined, Answers>
  /** How many updates were missing in the previous round. */
  readonly missingBefore: number
  readonly isLast: boolean
  /** When the settling time is over; unknown until the first step. */
  readonly end: number | undefined
}

class Rounds<C extends Call> implements Generator<C> {
  constructor(
    private readonly agreement: Agreement<C>,
    private readonly round: Round<C>,
  ) {}

  step(context: Context): Step<C> {
    const { agreement, round } = this
    const end = round.end ?? context.time + agreement.withinNs
    const step = round.reads.step(context)
    if (step.kind !== 'done') return { ...step, next: new Rounds(agreement, { ...round, reads: step.next, end }) }
    if (context.free.length < context.threads.length)
      return { kind: 'pending', next: new Rounds(agreement, { ...round, end }) }
    const missing = [...round.answers.values()].reduce((sum, one) => sum + one.missing, 0)
    const mayArrive = !agreement.isLateWrong || missing < round.missingBefore
    const open = agreement.reads.filter(({ key }) => {
      const answers = round.answers.get(key)
      return answers && (answers.state === undefined || (mayArrive && answers.missing > 0))
    })
    if (round.isLast || open.length === 0) return { kind: 'done' }
    return new Rounds(agreement, {
      reads: later(PAUSE_NS, (agreement.readRound ?? readByAll)(open)),
      answers: new Map(),
      missingBefore: missing,
      isLast: context.time + PAUSE_NS >= end,
      end,
    }).step(context)
  }

  update(context: Context, event: HistoryEvent<C>): Generator<C> {
    const { agreement, round } = this
    const reads = round.reads.update(context, event)
    if (event.type !== 'ok' || event.process === 'nemesis')
      return reads === round.reads ? this : new Rounds(agreement, { ...round, reads })
    const { key, value } = event
    const state = agreement.seen(value)
    const known = round.answers.get(key)
    const answers = new Map(round.answers).set(key, {
      state: known === undefined || known.state === state ? state : undefined,
      missing: Math.max(known?.missing ?? 0, agreement.countMissing?.(value, key) ?? 0),
    })
    return new Rounds(agreement, { ...round, reads, answers })
  }
}

/** Reads each key, on any thread, until `isSettled` accepts its value or `withinNs` has passed. */
export const untilSettled = <C extends Call>(
  reads: readonly C[],
  isSettled: (value: C['value']) => boolean,
  withinNs: number,
): Generator<C> => {
  const from = (due: readonly { readonly call: C; readonly at: number }[]): Generator<C> => ({
    step({ free, threads, time }): Step<C> {
      const [first, ...rest] = due
      if (first !== undefined && free.length > 0)
        return {
          kind: 'call',
          call: first.call,
          at: Math.max(time, first.at),
          thread: free[0]!,
          next: from(rest),
        }
      return free.length === threads.length ? { kind: 'done' } : { kind: 'pending', next: this }
    },
    update({ time }, { type, key, value }) {
      const call = reads.find((read) => read.key === key)
      if (call === undefined || type === 'invoke' || (type === 'ok' && isSettled(value))) return this
      return from([...due, { call, at: time + PAUSE_NS }])
    },
  })
  return timeLimit(withinNs, from(reads.map((call) => ({ call, at: 0 }))))
}
