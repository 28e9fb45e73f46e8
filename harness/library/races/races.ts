/** Finds races in asynchronous code, and reports the smallest one. */
import { wallTime } from '../../base/clock.ts'
import { UsageError } from '../../base/errors.ts'
import type { Model } from '../../judge/own-model.ts'
import type { CallOf } from '../check/calls.ts'
import { type CheckResult, ConsistencyError, toCheckResult, withReport } from '../check/check.ts'
import { prepareCheck, refuseUnknownOptions } from '../check/prepare.ts'
import { formatMethodCall, type Scheduler } from './execute.ts'
import { type ArgumentGenerators, formatThreadName, listThreads, type Program, programArbitrary } from './program.ts'
import { type FailedExecution, RaceSearch } from './search.ts'

/** A fast-check arbitrary. fast-check's own type has private members, so it would not match across versions. */
export interface Arbitrary<T> {
  generate(random: never, bias: undefined): { readonly value: T }
}

/**
 * For a method of `T`, a fast-check arbitrary for each of its arguments. The first case holds while the compiler has
 * not yet inferred `T` from `create`.
 */
export type ArgumentsOf<T, F> = unknown extends T
  ? readonly Arbitrary<unknown>[]
  : T[F & keyof T] extends (...args: infer Args) => unknown
    ? F extends keyof T
      ? { readonly [At in keyof Args]: Arbitrary<Args[At]> }
      : never
    : never

export interface RaceOptions<T, Names extends string, State> {
  /** Makes a new object for each run. Its stores, clients and timers should wait through the scheduler. */
  create(scheduler: Scheduler): T | PromiseLike<T>
  /** The methods to call, with their arguments: `{ deposit: [fc.nat()], balance: [] }`. */
  readonly calls: { readonly [F in Names]: NoInfer<ArgumentsOf<T, F>> }
  /** The sequential specification of the calls. An error that a call throws is its result. */
  readonly model: Model<State, NoInfer<CallOf<T, Names & keyof T>>>
  /** Called after each run. */
  dispose?(object: NoInfer<T>): unknown
  /** The maximum number of concurrent calls. Default: 3. */
  readonly concurrency?: number
  /** The maximum number of calls in a program. Default: 8. */
  readonly maxCalls?: number
  /** How many programs to generate. Default: 100. */
  readonly programs?: number
  /** How many schedules each program gets. Default: 10. */
  readonly schedules?: number
  /** How long calls may wait for real timers and real I/O before they count as deadlocked. Default: 1,000. */
  readonly patienceMs?: number
  /** Set it to repeat a search. Default: a new seed each time. */
  readonly seed?: number
  /** Where a failed assertion saves its report; `false` saves none. Default: `results/runs`. */
  readonly store?: string | false
}

export interface RaceResult extends CheckResult {
  readonly seed: number
  /** The number of program executions. `valid` means only that none of them had a race. */
  readonly runs: number
  /** The smallest program that fails; empty if none does. */
  readonly program: Program
  /** The steps of the failing execution, one line each. */
  readonly schedule: readonly string[]
}

/**
 * Generates concurrent programs, runs each under several schedules, and checks that each history is linearizable and
 * that no call waits for ever. It shrinks a failure to the smallest program and schedule, as Lincheck does on the JVM.
 * @throws UsageError for a wrong option or a model that misbehaves; also whatever `create` throws
 *
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { findRaces } from 'schism/races'
 *
 * const race = await findRaces({
 *   create: (scheduler) => {
 *     const store = scheduler.wrap(new Map<string, number>())
 *     return {
 *       // The race: two calls can both read the ID before either writes it.
 *       async next() {
 *         const id = ((await store.get('id')) ?? 0) + 1
 *         await store.set('id', id)
 *         return id
 *       },
 *     }
 *   },
 *   calls: { next: [] },
 *   // One at a time, the calls return 1, 2, 3 and so on.
 *   model: { init: 0, step: (id) => ({ state: id + 1, result: id + 1 }) },
 * })
 * assert.equal(race.outcome, 'violation')
 * assert.equal(race.program.length, 2) // two concurrent calls are enough
 * console.log(race.message) // the proof, the program, its schedule and the seed
 * ```
 */
export const findRaces = async <T, Names extends string, State>(
  options: RaceOptions<T, Names, State>,
): Promise<RaceResult> => (await searchRaces(options)).result

/**
 * Runs `findRaces` as an assertion.
 * @throws ConsistencyError with the program, its schedule, the proof and the path of a report; also for an unknown
 * outcome
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check'
 * import { assertNoRaces, type Scheduler } from 'schism/races'
 *
 * function createWallet(scheduler: Scheduler) {
 *   // The map stands in for a database. schism decides when each call to it runs and answers.
 *   const database = scheduler.wrap(new Map<string, number>())
 *   const balance = async () => (await database.get('balance')) ?? 0
 *   const add = async (amount: number) => {
 *     const sum = (await balance()) + amount
 *     await database.set('balance', sum)
 *     return sum
 *   }
 *   let queue = Promise.resolve(0)
 *   const deposit = (amount: number) => {
 *     // Without this queue, two deposits can read the same balance, and the assertion fails.
 *     queue = queue.then(() => add(amount))
 *     return queue
 *   }
 *   return { balance, deposit }
 * }
 *
 * await assertNoRaces({
 *   create: createWallet,
 *   // The methods to call concurrently, with a generator for each argument.
 *   calls: { balance: [], deposit: [fc.integer({ min: 1, max: 100 })] },
 *   // What each call must return if the calls run one at a time.
 *   model: {
 *     init: 0,
 *     step: (before, call) => {
 *       const after = call.f === 'deposit' ? before + call.value : before
 *       return { state: after, result: after }
 *     },
 *   },
 * })
 * ```
 */
export const assertNoRaces = async <T, Names extends string, State>(
  options: RaceOptions<T, Names, State>,
): Promise<void> => {
  const { result, failure } = await searchRaces(options)
  if (result.outcome === 'valid') return
  throw new ConsistencyError(failure ? await withReport(result, failure, options.store) : result)
}

const DEFAULTS = { concurrency: 3, maxCalls: 8, programs: 100, schedules: 10, patienceMs: 1000 }
const MINIMUMS = { concurrency: 2, maxCalls: 2, programs: 1, schedules: 1, patienceMs: 1 }

const readNumbers = (options: Partial<typeof DEFAULTS>): typeof DEFAULTS => {
  const numbers = { ...DEFAULTS }
  for (const name of Object.keys(DEFAULTS) as (keyof typeof DEFAULTS)[]) {
    numbers[name] = options[name] ?? DEFAULTS[name]
    if (!Number.isInteger(numbers[name]) || numbers[name] < MINIMUMS[name])
      throw new UsageError(`${name}: expected a whole number of at least ${MINIMUMS[name]}, found ${numbers[name]}`)
  }
  return numbers
}

const searchRaces = async <T, Names extends string, State>(
  options: RaceOptions<T, Names, State>,
): Promise<{ readonly result: RaceResult; readonly failure?: FailedExecution }> => {
  const others = ['create', 'calls', 'model', 'dispose', 'seed', 'store']
  refuseUnknownOptions(options, [...others, ...Object.keys(DEFAULTS)])
  if (typeof options.create !== 'function') throw new UsageError('create: expected a function that makes the object')
  if (typeof options.model !== 'object')
    throw new UsageError('model: expected { init, step }: an initial state and a step function')
  const { seed = wallTime().getTime() % 2 ** 31 } = options
  if (!Number.isInteger(seed)) throw new UsageError(`seed: expected a whole number, found ${seed}`)
  const numbers = readNumbers(options)
  const search = new RaceSearch({
    ...numbers,
    seed,
    subject: options,
    judge: await prepareCheck({ model: options.model as Model }),
    drawPrograms: (most) => programArbitrary(options.calls as unknown as ArgumentGenerators, numbers.concurrency, most),
  })
  const failure = (await search.find()) ?? search.unknown
  const found = { seed, runs: search.executions }
  if (failure !== undefined) return { result: { ...describeFailure(failure, seed), ...found }, failure }
  const none = { ...found, anomalies: [], program: [], schedule: [] }
  if (search.hasOverlap)
    return {
      result: {
        ...none,
        outcome: 'valid',
        reasons: [],
        message: `VALID: no race in ${found.runs} runs`,
      },
    }
  const message = 'no two calls ever overlapped: draw more programs'
  const reasons = [{ code: 'vacuous', message } as const]
  return { result: { ...none, outcome: 'unknown', reasons, message: `UNKNOWN: ${message}` } }
}

const MAX_LINES = 60

const describeFailure = (failure: FailedExecution, seed: number) => {
  const { program, trace } = failure
  const checked = toCheckResult(failure)
  const threads = listThreads(program).map((thread) => {
    const calls = program.filter((call) => call.thread === thread)
    const when = typeof thread === 'number' ? '' : `, ${thread} the others`
    return `${formatThreadName(thread)}${when}: ${calls.map(({ f, args }) => formatMethodCall(f, args)).join('; ')}`
  })
  const indent = (line: string): string => `  ${line}`
  const message = [
    checked.message,
    'program:',
    ...threads.map(indent),
    'schedule:',
    ...trace.slice(0, MAX_LINES).map(indent),
    ...(trace.length > MAX_LINES ? [`  and ${trace.length - MAX_LINES} more steps`] : []),
    `repeat with: seed: ${seed}`,
  ].join('\n')
  return { ...checked, message, program, schedule: trace }
}
