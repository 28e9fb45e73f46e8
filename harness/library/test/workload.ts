/** The workload of a test: it draws calls of the actions and queries, and puts the phases of a run together. */
import type { Call } from '../../../checkers/core/history/history.ts'
import { createActionsChecker } from '../../../checkers/data-types/invariants/actions.ts'
import { requireFound } from '../../../checkers/data-types/invariants/not-found.ts'
import { createStatsChecker } from '../../../checkers/run/stats.ts'
import { INVARIANT_PREFIX } from '../../../results/contracts/outcome.ts'
import type { Generator } from '../../plugin/generator.ts'
import type { Random } from '../../plugin/random.ts'
import type { Plan } from '../../plugin/workload.ts'
import { ActionProbe, type ProbedSource } from './action-probe.ts'
import { CallLog } from './call-log.ts'
import { Checkpoints } from './checkpoints.ts'
import { generateFinalQueries, type Waits } from './final-queries.ts'
import type { Action, InputContext, TestWithActions } from './types.ts'
import { planVisit } from './visit/atomic.ts'

/** The share of calls that repeat a recent one, for an action whose retries an invariant judges. */
const RETRY_SHARE = 0.25
const RECENT_CALLS = 4
/** If so many actions in a row have nothing to pick, the clients wait for the next result. */
const MAX_DRAWS = 200

interface Source extends ProbedSource {
  readonly weight: number
  readonly isQuery?: true
  readonly expires?: boolean
}

const describeAction = (action: Action) => (typeof action === 'function' ? { run: action } : action)

export const listWriters = ({ actions }: TestWithActions): readonly string[] =>
  Object.keys(actions).filter((name) => !('readOnly' in actions[name]! && actions[name].readOnly === true))

const listSources = ({ actions, invariants = {} }: TestWithActions): readonly Source[] => {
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
      query && !settling ? [{ f, weight: 1, isRetried: false, isQuery: true as const, input: () => null }] : [],
    ),
  ]
}

interface DrawState {
  readonly id: number
  readonly recent: readonly Call[]
  /** Calls with an unknown outcome, which a real client would send again. */
  readonly unanswered: readonly Call[]
}

const generateCalls = (sources: readonly Source[], seed: Random, log: CallLog): Generator => {
  const ends = sources.map((_, at) => sources.slice(0, at + 1).reduce((sum, { weight }) => sum + weight, 0))
  const draw = ({ id: least, recent, unanswered }: DrawState): readonly [Call | undefined, DrawState] => {
    // The probe at the end of a run may follow the calls of a plan.
    const id = log.inputs.findUnusedId(least)
    const random = seed.fork(String(id))
    const point = random.float() * ends.at(-1)!
    const source = sources[ends.findIndex((end) => point < end)]!
    const isSame = ({ f }: Call): boolean => f === source.f
    const earlier = recent.filter(isSame)
    if (earlier.length > 0 && random.float() < RETRY_SHARE) {
      const call = unanswered.find(isSame) ?? random.pick(earlier)
      return [call, { id: id + 1, recent, unanswered: unanswered.filter((one) => one !== call) }]
    }
    const call = source.isQuery ? { f: source.f, value: null } : log.inputs.draw(source, id, random)
    const oldest = earlier.at(-RECENT_CALLS)
    const kept = source.isRetried && call ? [...recent.filter((one) => one !== oldest), call] : recent
    return [call, { id: id + 1, recent: kept, unanswered }]
  }
  const from = (state: DrawState): Generator => ({
    step({ free: [thread], time }) {
      if (thread === undefined) return { kind: 'pending', next: this }
      let drawn = state
      for (let tries = 0; tries < MAX_DRAWS; tries++) {
        const [call, next] = draw(drawn)
        if (call) return { kind: 'call', call, at: time, thread, next: from(next) }
        drawn = next
      }
      return { kind: 'pending', next: this }
    },
    update(_, { type, f, process }) {
      const call = log.latest.get(process)?.call
      if (type !== 'info' || call?.f !== f || !state.recent.some((one) => one.f === f)) return this
      return from({ ...state, unanswered: [...state.unanswered, call] })
    },
  })
  return from({ id: 1, recent: [], unanswered: [] })
}

/** @param servers the names of the replicas that clients call */
export const planTest = (test: TestWithActions, random: Random, waits: Waits, servers: readonly string[]): Plan => {
  const { settleMs } = waits
  const log = new CallLog(test)
  const sources = listSources(test)
  const names = { actions: Object.keys(test.actions), writers: listWriters(test) }
  const invariants = Object.entries(test.invariants ?? {}).map(([name, invariant]) => [
    INVARIANT_PREFIX + name,
    requireFound(invariant.query ? [name] : invariant.actions, invariant.createChecker({ ...names, name, ...waits })),
  ])
  const actions = sources.filter(({ isQuery }) => !isQuery)
  const checkpoints = new Checkpoints(log, { test, actions, servers, settleMs, random: random.fork('checkpoints') })
  let probe: ActionProbe | undefined
  const plan: Plan = {
    generator: generateCalls(sources, random, log),
    mayLogIn: test.setup !== undefined,
    expiring: actions.filter(({ expires }) => expires).map(({ f }) => f),
    hasDeadline: waits.deadlineMs !== undefined,
    observe: (event) => log.end(event),
    slowReads: new Set(Object.keys(test.invariants ?? {}).filter((f) => test.invariants![f]!.settling)),
    guard: (client) => log.unwrap(client),
    choices: {
      record: (call, invocation) => log.begin(call, invocation),
      replay: (f, choices) => {
        const source = sources.find((one) => one.f === f)
        // The client reports an action that the test does not have.
        return source ? log.inputs.replay(source, choices) : { f, value: null }
      },
    },
    checkpoint: (_, mustSettle) => checkpoints.next(mustSettle),
    final: () => generateFinalQueries(test, log, waits, servers),
    probe: (timeoutMs) => {
      probe = new ActionProbe(log, {
        sources: actions,
        replicas: servers,
        random: random.fork('probe'),
        timeoutMs,
      })
      return probe
    },
    listSentTexts: () => log.listSentTexts(),
    conclude: async () => [...(probe?.result ? [probe.result] : []), ...(await log.conclude())],
    checkers: {
      ...Object.fromEntries(invariants),
      actions: requireFound(names.actions, createActionsChecker(names)),
      stats: createStatsChecker({ needs: [] }),
    },
  }
  return test.visit ? planVisit(plan, test, waits, servers) : plan
}
