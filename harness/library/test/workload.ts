/** The workload of a test: it draws calls of the actions and queries, and asks the final queries until the system has settled. */
import type { Call, HistoryEvent, Operation } from '../../../checkers/core/history/history.ts'
import { UnsupportedOperationError } from '../../../checkers/core/model.ts'
import { createActionsChecker } from '../../../checkers/data-types/invariants/actions.ts'
import { toActionCall } from '../../../checkers/data-types/invariants/calls.ts'
import {
  measureHeldMs,
  measureUnchangedMs,
  STABLE_MS,
} from '../../../checkers/data-types/invariants/settling.ts'
import { createStatsChecker } from '../../../checkers/run/stats.ts'
import type { CallChoices } from '../../../checkers/shared/fault-events.ts'
import { INVARIANT_PREFIX } from '../../../results/outcome.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Generator } from '../../plugin/generator.ts'
import type { Random } from '../../plugin/random.ts'
import type { Plan } from '../../plugin/workload.ts'
import { later, once, sequence } from '../../run/generators/index.ts'
import { type InputSource, Inputs } from './inputs.ts'
import type { Action, InputContext, Invariant, TestDefinition } from './types.ts'

/** The share of calls that repeat a recent one, for an action whose retries an invariant judges. */
const RETRY_SHARE = 0.25
const RECENT_CALLS = 4
/** A system that still makes progress gets this many settling times. */
const MAX_SETTLING_TIMES = 10
/** The pause between two rounds of final queries. It grows while no answer changes, because a hunt pays for each round in each run. */
const POLL_MS = { shortest: 500, longest: 5000 }

/** The operations that have ended so far. */
class Journal {
  readonly actions: Operation[] = []
  readonly inputs = new Inputs()
  /** The answers to queries since the final phase began. */
  answers: Operation[] = []
  /** The latest call of each process, with its number. */
  readonly latest = new Map<HistoryEvent['process'], { call: Call; id: number | undefined }>()
  private readonly open = new Map<HistoryEvent['process'], HistoryEvent>()

  constructor(private readonly test: TestDefinition) {}

  record(call: Call, { process }: HistoryEvent): CallChoices | undefined {
    const choices = this.inputs.record(call)
    this.latest.set(process, { call, id: choices?.id })
    return choices
  }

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
      this.inputs.add(toActionCall(operation), this.latest.get(event.process)?.id)
    } else if (event.type === 'ok') this.answers.push(operation)
  }
}

interface Source extends InputSource {
  readonly weight: number
  readonly isQuery?: true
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
      query && !settling
        ? [{ f, weight: 1, isRetried: false, isQuery: true as const, input: () => null }]
        : [],
    ),
  ]
}

interface DrawState {
  readonly id: number
  readonly recent: readonly Call[]
  /** Calls with an unknown outcome, which a real client would send again. */
  readonly unanswered: readonly Call[]
}

const generateCalls = (sources: readonly Source[], seed: Random, journal: Journal): Generator => {
  const ends = sources.map((_, at) =>
    sources.slice(0, at + 1).reduce((sum, { weight }) => sum + weight, 0),
  )
  const draw = ({ id: least, recent, unanswered }: DrawState): readonly [Call, DrawState] => {
    // The probe at the end of a run may follow the calls of a plan.
    const id = journal.inputs.findUnusedId(least)
    const random = seed.fork(String(id))
    const point = random.float() * ends.at(-1)!
    const source = sources[ends.findIndex((end) => point < end)]!
    const isSame = ({ f }: Call): boolean => f === source.f
    const earlier = recent.filter(isSame)
    if (earlier.length > 0 && random.float() < RETRY_SHARE) {
      const call = unanswered.find(isSame) ?? random.pick(earlier)
      return [call, { id: id + 1, recent, unanswered: unanswered.filter((one) => one !== call) }]
    }
    const call = source.isQuery
      ? { f: source.f, value: null }
      : journal.inputs.draw(source, id, random)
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
    update(_, { type, f, process }) {
      const call = journal.latest.get(process)?.call
      if (type !== 'info' || call?.f !== f || !state.recent.some((one) => one.f === f)) return this
      return from({ ...state, unanswered: [...state.unanswered, call] })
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

export const planTest = (test: TestDefinition, random: Random, settleMs: number): Plan => {
  const journal = new Journal(test)
  const sources = listSources(test)
  const names = { actions: Object.keys(test.actions), writers: listWriters(test) }
  const invariants = Object.entries(test.invariants ?? {}).map(([name, invariant]) => [
    INVARIANT_PREFIX + name,
    invariant.createChecker({ ...names, name, settleMs }),
  ])
  return {
    generator: generateCalls(sources, random, journal),
    observe: (event) => journal.observe(event),
    choices: {
      record: (call, invocation) => journal.record(call, invocation),
      replay: (f, choices) => {
        const source = sources.find((one) => one.f === f)
        // The client reports an action that the test does not have.
        return source ? journal.inputs.replay(source, choices) : { f, value: null }
      },
    },
    final: () => generateFinalQueries(test, journal, settleMs),
    checkers: {
      ...Object.fromEntries(invariants),
      actions: createActionsChecker(names),
      stats: createStatsChecker({ needs: [] }),
    },
  }
}
