/** The workload of a test: it draws calls of the actions and queries, and asks the final queries until the system has settled. */
import { isDeepStrictEqual } from 'node:util'
import type { Call, HistoryEvent, Operation } from '../../../checkers/core/history/history.ts'
import { UnsupportedOperationError } from '../../../checkers/core/model.ts'
import { createActionsChecker } from '../../../checkers/data-types/invariants/actions.ts'
import { type ActionCall, toActionCall } from '../../../checkers/data-types/invariants/calls.ts'
import {
  measureHeldMs,
  measureUnchangedMs,
  STABLE_MS,
} from '../../../checkers/data-types/invariants/settling.ts'
import { createStatsChecker } from '../../../checkers/run/stats.ts'
import { INVARIANT_PREFIX } from '../../../results/outcome.ts'
import { milliseconds } from '../../base/clock.ts'
import { collectErrorMessages, DefiniteError, messageOf, UsageError } from '../../base/errors.ts'
import type { Generator } from '../../plugin/generator.ts'
import type { Random } from '../../plugin/random.ts'
import type { Plan } from '../../plugin/workload.ts'
import { later, once, sequence } from '../../run/generators/index.ts'
import { toJson } from './client.ts'
import type { Action, InputContext, Invariant, TestDefinition } from './types.ts'

/** The share of calls that repeat a recent one, for an action whose retries an invariant judges. */
const RETRY_SHARE = 0.25
const RECENT_CALLS = 4
/** A system that still makes progress gets this many settling times. */
const MAX_SETTLING_TIMES = 10
const TRIAL_DRAWS = 20
/** The pause between two rounds of final queries. It grows while no answer changes, because a hunt pays for each round in each run. */
const POLL_MS = { shortest: 500, longest: 5000 }

/** The operations that have ended so far. */
class Journal {
  readonly actions: Operation[] = []
  readonly calls: ActionCall[] = []
  /** The answers to queries since the final phase began. */
  answers: Operation[] = []
  /** False in a run whose calls come from a plan. */
  hasDrawn = false
  private readonly open = new Map<HistoryEvent['process'], HistoryEvent>()

  constructor(private readonly test: TestDefinition) {}

  observe(event: HistoryEvent): void {
    if (event.type === 'invoke') return void this.open.set(event.process, event)
    const operation = {
      invoke: this.open.get(event.process)!,
      completion: event,
      outcome: event.type,
    }
    this.open.delete(event.process)
    if (Object.hasOwn(this.test.actions, event.f)) {
      this.actions.push(operation)
      this.calls.push(toActionCall(operation))
    } else if (event.type === 'ok') this.answers.push(operation)
  }
}

interface Source {
  readonly f: string
  readonly weight: number
  readonly isRetried: boolean
  input(context: InputContext): unknown
}

const describeAction = (action: Action) => (typeof action === 'function' ? { run: action } : action)

export const listWriters = ({ actions }: TestDefinition): readonly string[] =>
  Object.keys(actions).filter((name) => Object(actions[name]).readOnly !== true)

const listSources = ({ actions, invariants = {} }: TestDefinition): readonly Source[] => {
  const retried = Object.values(invariants).flatMap((one) => (one.needsRetries ? one.actions : []))
  return [
    ...Object.entries(actions).map(([f, action]) => ({
      weight: 1,
      input: ({ id }: InputContext): unknown => id,
      ...describeAction(action),
      f,
      isRetried: retried.includes(f),
    })),
    ...Object.entries(invariants).flatMap(([f, { query, settling }]) =>
      query && !settling ? [{ f, weight: 1, isRetried: false, input: () => null }] : [],
    ),
  ]
}

interface DrawState {
  readonly id: number
  readonly recent: readonly Call[]
  /** Calls with an unknown outcome, which a real client would send again. */
  readonly unanswered: readonly Call[]
}

/** As text, the context would give all calls the same input, and a correct application would seem to repeat their effect. */
const NOT_TEXT = {
  [Symbol.toPrimitive]: (): never => {
    throw new Error(
      'it gets an object, and uses that as text or as a number; expected ({ id }) => …',
    )
  },
}

const drawInput = (source: Source, context: InputContext): unknown => {
  try {
    const input = source.input({ ...context, ...NOT_TEXT })
    if (input instanceof Promise) throw new Error('it returned a promise, expected the input')
    return toJson(input)
  } catch (error) {
    throw new UsageError(`actions.${source.f}.input: ${messageOf(error)}`)
  }
}

const generateCalls = (sources: readonly Source[], seed: Random, journal: Journal): Generator => {
  const ends = sources.map((_, at) =>
    sources.slice(0, at + 1).reduce((sum, { weight }) => sum + weight, 0),
  )
  const draw = ({ id, recent, unanswered }: DrawState): readonly [Call, DrawState] => {
    journal.hasDrawn = true
    const random = seed.fork(String(id))
    const point = random.float() * ends.at(-1)!
    const source = sources[ends.findIndex((end) => point < end)]!
    const isSame = ({ f }: Call): boolean => f === source.f
    const earlier = recent.filter(isSame)
    if (earlier.length > 0 && random.float() < RETRY_SHARE) {
      const call = unanswered.find(isSame) ?? random.pick(earlier)
      return [call, { id: id + 1, recent, unanswered: unanswered.filter((one) => one !== call) }]
    }
    const call = { f: source.f, value: drawInput(source, { random, id, calls: journal.calls }) }
    const oldest = earlier.at(-RECENT_CALLS)
    const kept = source.isRetried ? [...recent.filter((one) => one !== oldest), call] : recent
    return [call, { id: id + 1, recent: kept, unanswered }]
  }
  const from = (state: DrawState): Generator => ({
    step({ free: [thread], time }) {
      if (thread === undefined) return { kind: 'pending', next: this }
      const [call, next] = draw(state)
      return { kind: 'call', call, at: time, thread, next: from(next) }
    },
    update(_, { type, f, value }) {
      if (type !== 'info' || !state.recent.some((call) => call.f === f)) return this
      return from({ ...state, unanswered: [...state.unanswered, { f, value }] })
    },
  })
  return from({ id: 1, recent: [], unanswered: [] })
}

/** Whether more answers could change an invariant's verdict. */
const needsAnswer = (
  [name, { settling, actions: judged = [] }]: readonly [string, Invariant],
  { actions, answers: all }: Journal,
  waitedMs: number,
  settleMs: number,
): boolean => {
  const answers = all.filter(({ invoke }) => invoke.f === name)
  const last = answers.at(-1)
  if (last === undefined) return waitedMs < settleMs
  if (settling === undefined || waitedMs >= MAX_SETTLING_TIMES * settleMs) return false
  try {
    if (settling.isDecided?.(last, actions)) return false
    const heldMs = measureHeldMs(answers, (one) => settling.holds(one, actions))
    const watchedMs = (last.invoke.time - answers[0]!.invoke.time) / 1e6
    // Only a call that was made can take effect again.
    const mayBreakLate =
      settling.isDecided !== undefined && actions.some(({ invoke }) => judged.includes(invoke.f))
    if (heldMs !== undefined)
      return heldMs < Math.min(STABLE_MS, settleMs) || (mayBreakLate && watchedMs < settleMs)
    const { progress = (value) => value } = settling
    return measureUnchangedMs(answers, (value) => progress(value, actions)) < settleMs
  } catch (error) {
    // The checker reports why the answer cannot be judged.
    if (error instanceof UnsupportedOperationError) return false
    throw error
  }
}

/** Returns the time until the next round. That round falls on the end of a wait, so that no run gets longer. */
const choosePauseMs = (
  names: readonly string[],
  { answers }: Journal,
  settleMs: number,
): number => {
  const pauses = names.map((name) => {
    const own = answers.filter(({ invoke }) => invoke.f === name)
    const unchangedMs = own.length === 0 ? 0 : measureUnchangedMs(own, (value) => value)
    const watchedMs = own.length === 0 ? 0 : (own.at(-1)!.invoke.time - own[0]!.invoke.time) / 1e6
    // An answer that flaps must not look stable.
    if (unchangedMs < STABLE_MS) return 0
    const ends = [settleMs - unchangedMs, settleMs - watchedMs]
    return Math.min(3 * unchangedMs, ...ends.filter((ms) => ms > 0))
  })
  return Math.ceil(Math.max(POLL_MS.shortest, Math.min(POLL_MS.longest, ...pauses)))
}

/** Asks the queries in rounds. A round begins when the one before has ended. */
const generateFinalQueries = (test: TestDefinition, journal: Journal, settleMs: number) => {
  const queries = Object.entries(test.invariants ?? {}).filter(([, { query }]) => query)
  const round = (begun?: number): Generator => ({
    step(context) {
      if (context.free.length < context.threads.length) return { kind: 'pending', next: this }
      const waitedMs = (context.time - (begun ?? context.time)) / 1e6
      const open = queries.filter((one) => needsAnswer(one, journal, waitedMs, settleMs))
      if (open.length === 0) return { kind: 'done' }
      // An invariant that holds is asked again while others do not, because the system has not settled yet.
      const asked = queries.filter((one) => open.includes(one) || one[1].settling)
      const calls = sequence(...asked.map(([f]) => once<Call>({ f, value: null })))
      const pauseMs = choosePauseMs(
        asked.map(([name]) => name),
        journal,
        settleMs,
      )
      const paced = begun === undefined ? calls : later(milliseconds(pauseMs), calls)
      return sequence(paced, round(begun ?? context.time)).step(context)
    },
    update() {
      return this
    },
  })
  journal.answers = []
  return round()
}

/** Whether an action draws its input from earlier calls. */
const readsCalls = ({ input }: Source, random: Random): boolean => {
  let hasRead = false
  for (let id = 1; id <= TRIAL_DRAWS; id++) {
    const context = { id, random: random.fork(String(id)) }
    const get = (): readonly ActionCall[] => {
      hasRead = true
      return []
    }
    collectErrorMessages(() =>
      input(Object.defineProperty(context, 'calls', { get }) as InputContext),
    )
  }
  return hasRead
}

const listLeaves = (value: unknown): readonly unknown[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(listLeaves) : [value]

/** Whether an input refers to something that an acknowledged call of another action has sent or returned. */
const hasOrigin = ({ f, value }: Call, calls: readonly ActionCall[]): boolean => {
  const leaves = listLeaves(value)
  // Numbers are equal by chance more often than names.
  const names = leaves.filter((leaf) => typeof leaf === 'string')
  const wanted = new Set((names.length > 0 ? names : leaves).map(String))
  return calls.some(
    ({ action, outcome, input, result }) =>
      action !== f &&
      outcome === 'ok' &&
      listLeaves([input, result]).some((leaf) => wanted.has(String(leaf))),
  )
}

/** An input that picks one of n calls shows a given one within this many times n draws, almost surely. */
const DRAWS_PER_CALL = 12

/** Whether the action could pick what this input refers to, given these calls. It may want an order that is paid, not only placed. */
const couldDraw = (
  { value }: Call,
  source: Source,
  calls: readonly ActionCall[],
  random: Random,
): boolean => {
  const known = new Set(calls.flatMap(({ input, result }) => listLeaves([input, result])))
  const shared = listLeaves(value).filter((leaf) => known.has(leaf))
  const ids = shared.filter((leaf) => typeof leaf === 'string' && /\d/.test(leaf))
  const wanted = ids.length > 0 ? ids : shared
  // An input may spell its origin differently, as in a path. `hasOrigin` is then the only test.
  if (wanted.length === 0) return true
  for (let id = 1; id <= DRAWS_PER_CALL * (calls.length + 1); id++) {
    let drawn: unknown
    collectErrorMessages(() => {
      drawn = source.input({ id, random: random.fork(`trial ${id}`), calls })
    })
    if (listLeaves(drawn).some((leaf) => wanted.includes(leaf))) return true
  }
  return false
}

/** A minimized plan may keep a call, and drop the one that its input came from. Even a correct application would fail then. */
const guardOrigins = (
  test: TestDefinition,
  random: Random,
  journal: Journal,
): NonNullable<Plan['guard']> => {
  const dependent = listSources(test).filter((source) => readsCalls(source, random))
  const isPossible = (call: Call): boolean => {
    const source = dependent.find(({ f }) => f === call.f)
    if (journal.hasDrawn || source === undefined) return true
    const { calls } = journal
    // The workload repeats calls whose input it could no longer draw.
    const isRetry =
      source.isRetried &&
      calls.some(({ action, input }) => action === call.f && isDeepStrictEqual(input, call.value))
    return hasOrigin(call, calls) && (isRetry || couldDraw(call, source, calls, random))
  }
  return (client) => ({
    ...client,
    invoke: async (call, signal) => {
      if (isPossible(call)) return client.invoke(call, signal)
      throw new DefiniteError('the plan lacks the call that this input came from')
    },
  })
}

export const planTest = (test: TestDefinition, random: Random, settleMs: number): Plan => {
  const journal = new Journal(test)
  const names = { actions: Object.keys(test.actions), writers: listWriters(test) }
  const invariants = Object.entries(test.invariants ?? {}).map(([name, invariant]) => [
    INVARIANT_PREFIX + name,
    invariant.createChecker({ ...names, name, settleMs }),
  ])
  return {
    generator: generateCalls(listSources(test), random, journal),
    observe: (event) => journal.observe(event),
    guard: guardOrigins(test, random, journal),
    final: () => generateFinalQueries(test, journal, settleMs),
    checkers: {
      ...Object.fromEntries(invariants),
      actions: createActionsChecker(names),
      stats: createStatsChecker({ needs: [] }),
    },
  }
}
