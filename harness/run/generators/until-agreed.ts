/**
 * Final reads. They repeat until all threads agree and no update is missing, so a late update is not reported as lost.
 */
import type { Call, HistoryEvent, Key } from '../../../checkers/core/history/history.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import { done, repeat, sequence } from './basic.ts'
import { later, limit, timeLimit } from './limits.ts'
import { chooseLatePauseNs, MAX_SETTLING_TIMES } from './patience.ts'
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
  /** The settling time: how long the threads may disagree or miss updates without progress, in nanoseconds. */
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
 * with conflicting or incomplete results are read again. The rounds end once no replica has made progress for the
 * settling time, and on virtual time for ten more minutes. Progress ends them after ten settling times.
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
    states: [],
    statesBefore: new Set(),
    missingBefore: Number.POSITIVE_INFINITY,
    times: undefined,
  })

/** Replicas that make progress get at least this long, however short the settling time is. */
const MIN_PROGRESS_NS = milliseconds(60_000)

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
  /** What each node has shown in this round, and in the earlier ones. A return to an earlier state is no progress. */
  readonly states: readonly string[]
  readonly statesBefore: ReadonlySet<string>
  /** How many updates were missing in the previous round. */
  readonly missingBefore: number
  /** The starts of the first round, of this one, and of the last with progress; unknown until the first step. */
  readonly times: { readonly first: number; readonly round: number; readonly progress: number } | undefined
}

class Rounds<C extends Call> implements Generator<C> {
  constructor(
    private readonly agreement: Agreement<C>,
    private readonly round: Round<C>,
  ) {}

  step(context: Context): Step<C> {
    const { agreement, round } = this
    const { time, free, threads } = context
    const times = round.times ?? { first: time, round: time, progress: time }
    const step = round.reads.step(context)
    if (step.kind !== 'done') return { ...step, next: new Rounds(agreement, { ...round, reads: step.next, times }) }
    if (free.length < threads.length) return { kind: 'pending', next: new Rounds(agreement, { ...round, times }) }
    return this.beginNextRound(context, times)?.step(context) ?? { kind: 'done' }
  }

  private beginNextRound({ time, patience }: Context, times: NonNullable<Round<C>['times']>) {
    const { agreement, round } = this
    const { withinNs, isLateWrong, readRound = readByAll } = agreement
    const missing = [...round.answers.values()].reduce((sum, one) => sum + one.missing, 0)
    const mayArrive = !isLateWrong || missing < round.missingBefore
    const open = agreement.reads.filter(({ key }) => {
      const answers = round.answers.get(key)
      return answers && (answers.state === undefined || (mayArrive && answers.missing > 0))
    })
    const mayBeLate = !isLateWrong && withinNs > 0
    const extraNs = mayBeLate ? (patience?.extraNs ?? 0) : 0
    const isNew = (state: string): boolean => !round.statesBefore.has(state)
    const hasProgress = mayBeLate && round.states.some(isNew)
    const progress = hasProgress ? times.round : times.progress
    const waitedNs = times.round - times.first
    const isOverBound = hasProgress && waitedNs >= Math.max(MAX_SETTLING_TIMES * withinNs, MIN_PROGRESS_NS) + extraNs
    const isLate = mayBeLate && waitedNs >= withinNs
    if (isLate && round.answers.size > 0) {
      const outcome = open.length === 0 ? 'recovered' : times.round < progress + withinNs ? 'progressing' : 'stuck'
      patience?.report({ outcome, at: times.round })
    }
    if (open.length === 0 || isOverBound || times.round >= progress + withinNs + extraNs) return undefined
    const pauseNs = isLate ? chooseLatePauseNs(waitedNs, open.length) : PAUSE_NS
    return new Rounds(agreement, {
      reads: later(pauseNs, readRound(open)),
      answers: new Map(),
      states: [],
      statesBefore: new Set([...round.statesBefore, ...round.states]),
      missingBefore: missing,
      times: { ...times, round: time + pauseNs, progress },
    })
  }

  update(context: Context, event: HistoryEvent<C>): Generator<C> {
    const { agreement, round } = this
    const reads = round.reads.update(context, event)
    if (event.type !== 'ok' || event.process === 'nemesis')
      return reads === round.reads ? this : new Rounds(agreement, { ...round, reads })
    const { node, key, value } = event
    const state = agreement.seen(value)
    const missing = agreement.countMissing?.(value, key) ?? 0
    const known = round.answers.get(key)
    const answers = new Map(round.answers).set(key, {
      state: known === undefined || known.state === state ? state : undefined,
      missing: Math.max(known?.missing ?? 0, missing),
    })
    const states = [...round.states, `${node} ${key} ${missing} ${state ?? JSON.stringify(value)}`]
    return new Rounds(agreement, { ...round, reads, answers, states })
  }
}
