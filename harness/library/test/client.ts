/** Runs a test's actions and queries as the clients of a run. On virtual time, this code runs under the supervisor. */

import { fieldsOf, isPlainObject, isRecord } from '../../../checkers/core/js-values.ts'
import { FAILED_ASSERTION, QUERY_MISTAKE, quoteValue } from '../../../checkers/data-types/invariants/calls.ts'
import type { StepInput } from '../../../checkers/data-types/invariants/visits/orders.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { BrokenClient, codedMessageOf, collectErrorMessages, DefiniteError, messageOf } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import { describeErrorLocation, describeErrorOrigin } from '../../base/source-places.ts'
import type { Client } from '../../plugin/client.ts'
import type { Protocol, Target } from '../../plugin/protocol.ts'
import { SHIFT_COUNTERS } from '../../plugin/test.ts'
import { noClient } from '../../targets/no-client.ts'
import type { AppCall, CallContext } from './app.ts'
import { describeAssertion, isAssertionError, isLanguageError } from './checks.ts'
import { OutsideHosts } from './outside.ts'
import { isMistake, perform, requireJson } from './perform.ts'
import { type SilentCall, watchQuery } from './silent-queries.ts'
import type { App, TestWithActions } from './types.ts'
import { shiftCounters } from './visit/counters.ts'
import { openJars, VisitSteps } from './visit/steps.ts'

/** The data type of a test's calls. Each test defines their form. */
export const ACTIONS = 'action'

const SETUP_MS = 120_000
const READY_MS = 5000

/**
 * A client returns this in place of an answer that checks have seen. `verdicts` says for each invariant whether it
 * holds.
 */
export type CheckedAnswer = {
  readonly $answer: Json
  readonly verdicts: Record<string, boolean>
  readonly silent?: SilentCall
  /** A request of the call, if all have got 404. */
  readonly notFound?: string
  /** Set if a read-only action has returned nothing, because it only asserts. */
  readonly hasNoResult?: true
}

/**
 * A client returns this if a query has thrown an error that may be its own, or a driver's. `origin` is empty for a
 * driver's.
 */
export type DoubtfulError = { readonly $thrown: string; readonly origin: string }

/**
 * On virtual time, only the controller can tell from the stack whose error it is.
 * @throws the error, if it is a driver's or wraps one
 */
const describeDoubtfulError = (error: unknown): DoubtfulError => {
  if (!(error instanceof Error)) return { $thrown: quoteValue(error), origin: ' (no Error)' }
  const origin = describeErrorOrigin(error)
  if (origin === '' || error.cause !== undefined) throw error
  return { $thrown: codedMessageOf(error), origin }
}

/** `connect` may return one connection, or several in a plain object or a list. */
const listConnections = (client: unknown): readonly Record<string, unknown>[] => {
  const isGroup = Array.isArray(client) || (isRecord(client) && isPlainObject(client))
  return [client, ...(isGroup ? Object.values(fieldsOf(client)) : [])].map(
    (one) => (one ?? {}) as Record<string, unknown>,
  )
}

const disconnect = async (connection: Record<string, unknown>): Promise<void> => {
  const close = ['close', 'end', 'disconnect', 'destroy']
    .map((name) => connection[name])
    .find((one) => typeof one === 'function')
  await close?.call(connection)
}

/** What all clients of a run share. */
type RunState = { readonly seed: number; readonly setup: Json; readonly cookies?: Record<string, string> }

const loadJar = async () => (await import('tough-cookie')).CookieJar

class TestClients {
  private opened = 0
  /** The queries without a check that have returned true. They must go on to. */
  private readonly explicit = new Set<string>()
  /** A driver's errors of transport look like any other error. */
  private hasDrivers = false
  private readonly onAddress = (): void => {
    this.hasDrivers = true
  }

  private readonly outside: OutsideHosts
  private readonly foundUrls = new Set<string>()
  private steps: VisitSteps | undefined

  /** @param test that of the first visit, until a run has chosen another */
  constructor(
    private test: TestWithActions,
    private readonly visits: ReadonlyMap<string, TestWithActions>,
  ) {
    this.outside = new OutsideHosts(test.outside ?? {})
  }

  async ready(target: Target, signal: AbortSignal): Promise<void> {
    await noClient.ready(target, signal)
    const either = AbortSignal.any([signal, AbortSignal.timeout(READY_MS)])
    const context = this.describeHook(target, either, 0)
    const result = await perform('ready', context, (app) => this.test.ready?.(app))
    if (result === false) throw new Error('the function "ready" of the test returned false')
  }

  async setUp(target: Target, seed: number, signal: AbortSignal, visit = ''): Promise<RunState> {
    this.test = this.visits.get(visit) ?? this.test
    this.opened = 0
    this.explicit.clear()
    this.foundUrls.clear()
    const either = AbortSignal.any([signal, AbortSignal.timeout(SETUP_MS)])
    const jars = await this.openJars()
    const context = { ...this.describeHook(target, either, seed), findJar: jars?.find }
    const result = await perform('setup', context, (app) => this.test.setup?.(app)).catch((error: unknown) => {
      throw error instanceof DefiniteError && 'value' in error ? new Error(`${error.value}`) : error
    })
    if (this.test.visit) this.steps = new VisitSteps(this.test, await loadJar(), jars!.save())
    return {
      seed,
      setup: requireJson('setup', result),
      ...(jars && { cookies: Object.fromEntries(jars.save()) }),
    }
  }

  async open(target: Target): Promise<Client> {
    const { seed, setup, cookies } = target.setup as RunState
    const clientNumber = this.opened++
    const stream = random(seed).fork(`client ${clientNumber}`)
    const signal = AbortSignal.timeout(target.timeoutMs ?? READY_MS)
    const { headers: given = {} } = this.test
    const headers = typeof given === 'function' ? given(setup) : given
    const shared = {
      headers,
      findJar: (await this.openJars(cookies))?.find,
      outside: this.outside,
      foundUrls: this.foundUrls,
      target,
      clientNumber,
      random: stream,
      setup,
      signal,
      client: undefined,
      onAddress: this.onAddress,
    }
    const client = await perform('connect', shared, (app) => this.test.connect?.(app))
    // Drivers emit an error when a fault cuts an idle connection. Without a listener, that would end the process.
    for (const connection of listConnections(client))
      if (typeof connection.on === 'function') connection.on('error', () => {})
    return {
      invoke: (call, signal) => this.invoke(call.f, call.value, { ...shared, client, signal }),
      close: async () => void (await Promise.allSettled(listConnections(client).map(disconnect))),
    }
  }

  private async invoke(name: string, input: unknown, context: CallContext): Promise<Json> {
    this.outside.throwMistake()
    if (name === SHIFT_COUNTERS) return shiftCounters(context.target)
    const { actions, invariants = {} } = this.test
    const isAction = Object.hasOwn(actions, name)
    const action = isAction ? actions[name] : invariants[name]?.query
    if (action === undefined) throw new BrokenClient(`the test has no action "${name}"`)
    const work = (app: App): unknown =>
      typeof action === 'function' ? action(app, input as number) : action.run(app, input)
    let silent: SilentCall | undefined
    const judge = async (app: App): Promise<unknown> => {
      const watched = await watchQuery(work, app)
      if (watched.answer === true) this.explicit.add(name)
      if (watched.answer !== undefined || this.explicit.has(name)) return watched.answer
      silent = watched.silent
      return true
    }
    const ask = async (app: App, call: AppCall): Promise<unknown> => {
      try {
        return await (invariants[name]!.isOwnCheck ? judge(app) : work(app))
      } catch (error) {
        if (invariants[name]!.isOwnCheck && call.objection && error === call.objection)
          return { [QUERY_MISTAKE]: String(call.objection.value) }
        // `fetch` gives a cause if a connection breaks while the test reads a body.
        const isCut = error instanceof TypeError && error.cause !== undefined
        const mayBeTransport = call.mayHaveFailed || isCut || context.signal.aborted
        const hasMeaning = isMistake(error) || isAssertionError(error) || error instanceof DefiniteError
        if (mayBeTransport || hasMeaning) throw error
        if (this.hasDrivers) return describeDoubtfulError(error)
        return isLanguageError(error)
          ? { [QUERY_MISTAKE]: `${messageOf(error)}${describeErrorLocation(error)}` }
          : { [FAILED_ASSERTION]: `its query threw: ${messageOf(error)}` }
      }
    }
    try {
      // A final query names the replica that it asks.
      const node = isAction ? undefined : context.target.cluster?.nodes.find((one) => one.name === input)
      const aimed = node ? { ...context, target: { ...context.target, node } } : context
      // The replica and the random values of a visit must not depend on how many clients have failed before.
      const steady = this.steps && { ...aimed, clientNumber: 0, random: random(0).fork(name) }
      if (steady && isAction) return (await this.steps!.callStep(name, input as StepInput, steady)) as Json
      if (steady && invariants[name]!.comparison) return (await this.steps!.readAll(steady)) as Json
      let made!: AppCall
      const answer = await perform(`"${name}"`, aimed, (app, call) => {
        made = call
        return isAction ? work(app) : ask(app, call)
      })
      const missed = made.notFound === undefined ? undefined : { notFound: made.notFound }
      if (fieldsOf(answer).$thrown !== undefined) return answer as DoubtfulError
      if (silent) return { $answer: true, verdicts: {}, silent, ...missed }
      // A read that only asserts must not look like one that gets 404.
      const isJudged = Object.values(invariants).some((one) => one.actions.includes(name))
      const isSilent = answer === undefined && 'readOnly' in action && action.readOnly === true && !isJudged
      if (isSilent) return { $answer: null, verdicts: {}, hasNoResult: true, ...missed }
      return this.check(name, input, requireJson(`"${name}"`, answer), missed)
    } catch (error) {
      if (!isAssertionError(error)) throw error
      return { [FAILED_ASSERTION]: describeAssertion(error) }
    }
  }

  /**
   * Runs the checks of an answer here, where they see the variables of the actions. A check that reads `calls` cannot
   * run here.
   */
  private check(source: string, input: unknown, answer: Json, missed?: { notFound: string }): Json | CheckedAnswer {
    const verdicts: CheckedAnswer['verdicts'] = {}
    for (const [name, { condition, actions }] of Object.entries(this.test.invariants ?? {})) {
      if (condition === undefined || (actions[0] ?? name) !== source) continue
      let hasReadCalls = false
      const context = {
        input,
        get calls() {
          hasReadCalls = true
          return []
        },
      }
      collectErrorMessages(() => {
        const holds = condition(answer, context) === undefined
        if (!hasReadCalls) verdicts[name] = holds
      })
    }
    return missed || Object.keys(verdicts).length > 0 ? { $answer: answer, verdicts, ...missed } : answer
  }

  /** @param saved the cookies that each user begins with */
  private async openJars(saved: Record<string, string> = {}) {
    return this.test.cookies || this.test.visit ? openJars(await loadJar(), new Map(Object.entries(saved))) : undefined
  }

  private describeHook(target: Target, signal: AbortSignal, seed: number): CallContext {
    const headers = typeof this.test.headers === 'object' ? this.test.headers : {}
    return {
      headers,
      target,
      signal,
      outside: this.outside,
      foundUrls: this.foundUrls,
      isVisit: this.test.visit !== undefined,
      clientNumber: 0,
      random: random(seed),
      setup: null,
      client: undefined,
      onAddress: this.onAddress,
    }
  }
}

export const createTestProtocol = (test: TestWithActions, visits: ReadonlyMap<string, TestWithActions>): Protocol => {
  const clients = new TestClients(test, visits)
  return {
    summary: 'the actions of a test file',
    runs: 'actions',
    clients: { [ACTIONS]: (target) => clients.open(target) },
    claims: () => ({ [ACTIONS]: { model: 'invariants', says: 'those of the test file' } }),
    ready: (target, signal) => clients.ready(target, signal),
    setUp: async ({ contexts, seed, visit }, signal) => ({
      definitions: {},
      state: await clients.setUp(contexts[0] as Target, seed, signal, visit),
    }),
  }
}
