/** The public types of `schism/test`. */

import type { Checker } from '../../../checkers/core/checker.ts'
import type { Operation } from '../../../checkers/core/history/history.ts'
import type { ActionCall } from '../../../checkers/data-types/invariants/calls.ts'
import type { Condition, InvariantContext } from '../../../checkers/data-types/invariants/conditions.ts'
import type { AtomicSettings } from '../../../checkers/data-types/invariants/visits/atomic.ts'
import type { TimedObservation } from '../../../checkers/shared/fault-events.ts'
import type { LogSettings } from '../../plugin/capabilities/logs.ts'
import type { Endpoint } from '../../plugin/members.ts'
import type { Random } from '../../plugin/random.ts'

export type RequestHeaders = Readonly<Record<string, string | number>>

/**
 * Sends `body` as JSON. A `URLSearchParams`, a `FormData`, a `Blob` and bytes are sent as they are, and so is a text
 * whose `content-type` is given and is not JSON.
 */
export type Send = <T = unknown>(url: string, body?: unknown, headers?: RequestHeaders) => Promise<T>

/**
 * The running application, as one client sees it.
 *
 * A URL names a service as its host, such as `http://payments:9000/charges`. The port may be left out if it is the
 * service's first. A bare path, such as `/orders`, goes to the client's own service. The `Host` header has that name,
 * unless the test gives another.
 *
 * `get`, `post`, `put`, `patch` and `delete` return the body, parsed if it is JSON. They throw for any status but 2xx,
 * and so end the action: 4xx as refused, and everything else with an unknown outcome. `get` returns null for 404.
 */
export interface App<Setup = unknown, Client = unknown> {
  get<T = unknown>(url: string, headers?: RequestHeaders): Promise<T>
  readonly post: Send
  readonly put: Send
  readonly patch: Send
  readonly delete: Send
  /**
   * The standard `fetch`, with the URLs of `get` and the call's timeout. An action may return the response as it is.
   */
  fetch(url: string | URL, init?: RequestInit): Promise<Response>
  /** The same application with the cookies of another user, who begins with none. */
  as(user: string): App<Setup, Client>
  /** The decoded value of one of this user's cookies, such as a token against CSRF. Empty if there is none. */
  cookie(name: string): string
  /** The requests that one of the test's `outside` hosts has got so far, the oldest first. */
  received(host: string): ReceivedRequest[]
  /** Where a driver reaches a service, or one container such as `api-2`. @param port default: the service's first */
  address(service: string, port?: number): Endpoint
  /** Ends the action as refused. Call it only if the action certainly had no effect, and never will. */
  refuse(reason?: unknown): never
  /** Random values from the run's seed. The history does not show them, so draw what invariants need in `input`. */
  readonly random: Random
  /** Aborts when the call times out. */
  readonly signal: AbortSignal
  /** What the test's `setup` has returned. */
  readonly setup: Setup
  /** What the test's `connect` has returned for this client. */
  readonly client: Client
}

/** A request of the application to an outside host. */
export interface ReceivedRequest {
  readonly method: string
  /** With its query. */
  readonly path: string
  /** Parsed if it is JSON or a form. */
  readonly body: Untyped
  /** By their names in lower case. They are left out if a step or a read returns the whole request. */
  readonly headers: Readonly<Record<string, string>>
}

/** Answers a request with JSON, or with a `Response` for another status or type. If it throws, the test is broken. */
export type OutsideHost = (request: ReceivedRequest) => unknown

/** What `JSON.parse` returns. */
export type Untyped = ReturnType<typeof JSON.parse>

/**
 * A step or a read of a visit. It returns JSON, and gets the results of the earlier steps by their names. If it asks
 * for a result that this run lacks, it is left out. Its writes are sent one at a time, and each is atomic by itself.
 */
export type Step<Setup = unknown, Client = unknown> = (app: App<Setup, Client>, results: Untyped) => unknown

export interface InputContext {
  readonly random: Random
  /** A number that no other call of the run gets. It counts up from 1. */
  readonly id: number
  /** The calls that have ended so far, for inputs that refer to an earlier result. */
  readonly calls: readonly ActionCall[]
}

/**
 * Something that clients do. It succeeds if it returns, and its result must be JSON. If it throws, its outcome is
 * unknown, unless it was refused (see `App`). A failed assertion of `node:assert` or `expect` in it is a violation.
 *
 * A plain function gets the call's `id` as its input.
 */
export type Action<Input = unknown, Setup = unknown, Client = unknown> =
  | ((app: App<Setup, Client>, id: number) => unknown)
  | {
      /**
       * Draws the input, as JSON. The history records it before the call, so it is known even if no answer comes. It
       * must depend only on its argument, because schism calls it several times, and again in a replay.
       */
      input?(context: InputContext): Input
      run(app: App<Setup, Client>, input: NoInfer<Input>): unknown
      /** How often it is called, relative to the others. Default: 1. */
      readonly weight?: number
      /** Set if it changes nothing. A call without an answer then counts as refused, which makes checks faster. */
      readonly readOnly?: boolean
      /**
       * Set if a correct application may refuse it for good, as when a stock sells out. Otherwise it must work again
       * after the faults.
       */
      readonly mayRunOut?: boolean
      /**
       * Set if its effect is meant to end after some time, as a cart or a lease does. A field such as `ttl` or
       * `expiresAt` in its input or result says so too. Otherwise its effect must outlast a day of idling.
       */
      readonly expires?: boolean
    }

/**
 * Asks the application something without changing it, and returns JSON. If one of its requests fails after a fault,
 * schism ignores this attempt. An error of its own counts as a wrong answer. In a test with drivers, only a failed
 * assertion does.
 */
export type Query<Value = unknown, Setup = unknown, Client = unknown> = (
  app: App<Setup, Client>,
) => Value | Promise<Value>

/**
 * A rule of a test. `atomic`, `always`, `eventually`, `conserved`, `exactlyOnce`, `idempotent`, `agree` and
 * `linearizable` create one.
 */
export interface Invariant<Setup = unknown, Client = unknown> {
  /** Its calls are operations of the history, under the invariant's name. */
  readonly query?: Query<unknown, Setup, Client>
  /** The actions that it names. */
  readonly actions: readonly string[]
  /** The user's check of each answer of the query, or of each result of the action. */
  readonly condition?: Condition
  /**
   * Set if the query gives the verdict itself: it passes if it returns true, or ends without a result, as a test does.
   */
  readonly isOwnCheck?: true
  /**
   * Applies the user's model or key function to the true calls of those actions. The history keeps the result if it
   * masks them.
   */
  computeUnmasked?(calls: readonly Operation[], name: string): Pick<TimedObservation<'checked'>, 'keys' | 'verdict'>
  /** The options of `atomic`. */
  readonly comparison?: Pick<AtomicSettings, 'ignore' | 'allow'>
  /** Set if clients must repeat some calls of those actions. */
  readonly needsRetries?: true
  /** Present if the query runs only at the end of a run, until the system has settled. */
  readonly settling?: {
    holds(answer: Operation, calls: readonly Operation[]): boolean
    /**
     * Whether no later answer can change the verdict. Otherwise the query goes on for the whole settling time, even if
     * it holds.
     */
    isDecided?(answer: Operation, calls: readonly Operation[]): boolean
    /** Picks the part of an answer that shows progress. Default: all of it. */
    progress?(value: unknown, calls: readonly Operation[]): unknown
  }
  createChecker(context: InvariantContext): Checker
}

/** Seconds, or a text such as `'90s'`, `'500ms'` or `'5m'`. */
export type Duration = number | string

/** A test of an application. Paths are relative to the test's file. */
export interface TestDefinition<Inputs = Record<string, unknown>, Setup = unknown, Client = unknown> {
  /** The compose file or the Kubernetes manifests. Later files override earlier ones. */
  readonly compose: string | readonly string[]
  /**
   * The services whose processes take faults. Default: all but the databases. The links of all services take faults.
   */
  readonly services?: readonly string[]
  /**
   * The services that a bare path goes to. Default: an application with a published port, as `schism init` would choose
   * it.
   */
  readonly clientServices?: readonly string[]
  /**
   * The services that end when their work is done, such as a migration. They take no faults, and the clients wait for
   * their end.
   */
  readonly jobs?: readonly string[]
  /** Files with variables, instead of `.env`. */
  readonly envFiles?: readonly string[]
  /** As `--allow-capability`. */
  readonly allowCapabilities?: readonly string[]
  /** As `--allow-mount`. */
  readonly allowMounts?: readonly string[]
  /** The name in results. Default: the compose project's. */
  readonly name?: string
  /** Throws until the application serves. By default, it is ready when its health checks pass and its port is open. */
  ready?(app: App): unknown
  /** Runs once, before all actions and faults. It may return JSON, such as a token. */
  setup?(app: App): Setup | Promise<Setup>
  /**
   * Headers for every request through `app`. A function gets the result of `setup`, and does not apply to `setup`
   * itself.
   */
  readonly headers?: RequestHeaders | ((setup: Setup) => RequestHeaders)
  /**
   * Set if each client should keep cookies, as a browser does. It begins with those that `setup` has got, also after an
   * error.
   */
  readonly cookies?: boolean
  /**
   * Opens a driver's connection or a session for one client. After an error, schism calls the result's `close`, `end`,
   * `disconnect` or `destroy`, and connects again.
   */
  connect?(app: App<Setup>): Client | Promise<Client>
  /** What one user does, in order. Cookies are kept. It needs `reads` and the invariant `atomic`. */
  readonly visit?: Readonly<Record<string, Step<Setup, Client>>>
  /** They show what the steps of the visit have changed. schism makes them at the end of each run. */
  readonly reads?: Readonly<Record<string, Step<Setup, Client>>>
  /**
   * In place of `visit`: several visits by their names. One hunt searches them all. Each begins with a new system, and
   * its fields replace those of the test.
   */
  readonly visits?: Readonly<Record<string, Visit>>
  /**
   * Answers for hosts outside the compose file, such as `api.stripe.com`, on the ports 80 and 443. The services trust
   * their certificate. It needs virtual time.
   */
  readonly outside?: Readonly<Record<string, OutsideHost>>
  /** In place of a visit: what many clients do, in random order. */
  readonly actions?: { readonly [Name in keyof Inputs]: Action<Inputs[Name], Setup, Client> }
  /** By names that read as a sentence, such as `'no order is charged twice'`. */
  readonly invariants?: Readonly<Record<string, Invariant<Setup, Client>>>
  /**
   * As `--faults`, such as `['kill', 'slow:api-db:100ms']`. Default: partition, slow, pause and kill; in a hunt, all.
   */
  readonly faults?: readonly string[]
  /** Patterns for the services' logs, such as `{ failOn: [/ERROR/] }`, and the files that a failed run keeps. */
  readonly logs?: LogSettings
  /** Default: 30 s. */
  readonly timeLimit?: Duration
  /** Calls per second, for all clients together. Default: 50. */
  readonly rate?: number
  /** The number of clients. Default: 10. */
  readonly concurrency?: number
  /**
   * After this time, the outcome of a call is unknown. A query at the end gets five times as long. Default: 3 s; in a
   * hunt, 2 s.
   */
  readonly operationTimeout?: Duration
  /**
   * How long the application may go without progress after the last fault. Default: 30 s. On virtual time, an effect
   * that is still missing then gets ten more minutes.
   */
  readonly settle?: Duration
  /** Promises that every effect is there this long after the last fault. A later one is then a violation. */
  readonly deadline?: Duration
}

/** One of the `visits` of a test. */
export type Visit = Pick<
  TestDefinition<never, Untyped, Untyped>,
  'setup' | 'headers' | 'visit' | 'reads' | 'invariants'
>

/** The steps of a visit have become its actions. */
export type TestWithActions = TestDefinition & Required<Pick<TestDefinition, 'actions'>>
