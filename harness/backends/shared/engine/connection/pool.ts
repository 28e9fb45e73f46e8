/**
 * This process's connection pool for one engine. The first request chooses the engine among the candidates. The choice
 * is final, so a run never continues on another engine.
 *
 * Node's own agent opens a new connection for every request that finds none idle. An SSH login takes far longer than
 * most requests, so here a request takes whichever comes first: a new connection, or one that another request has
 * released.
 */

import { once } from 'node:events'
import { Agent, type ClientRequest, get, type IncomingMessage } from 'node:http'
import { inspect } from 'node:util'
import { codeOf } from '../../../../../checkers/core/js-values.ts'
import { describeEndpoint, explainConnectionError } from './advice.ts'
import type { EngineCandidates } from './choose.ts'
import { type Connection, chooseApi, dial, dialAndPing } from './dial.ts'
import { type Endpoint, NoEngineError } from './endpoint.ts'
import { MAX_SILENCE_MS, Watchdog } from './watchdog.ts'

/**
 * Limits concurrent SSH logins. By default, sshd drops connections once 10 logins are pending, from all clients
 * together.
 */
const LOGINS_AT_ONCE = 3

/** We close idle sockets after this time. If the engine or a proxy closed one first, that could race with a request. */
const IDLE_MS = 5000

/** Every HTTP request goes through these methods of `Agent`, which Node's types do not declare. */
const { addRequest, createSocket } = Agent.prototype as unknown as {
  addRequest(this: Agent, request: ClientRequest, options: unknown): void
  createSocket(this: Agent, request: ClientRequest, options: unknown, onSocket: unknown): void
}

/** Emits an error on the request if its response is cut short. dockerode would otherwise wait forever for the rest. */
const reportBreak = (request: ClientRequest, response: IncomingMessage): void => {
  const report = (): void => {
    const error = Object.assign(new Error('the answer broke off'), { code: 'ECONNRESET' })
    if (request.listenerCount('error') > 0) request.emit('error', error)
  }
  // Defer the report, so that Node's own error, such as an abort, is emitted first.
  response.once('close', () => response.complete || setImmediate(report))
}

export class ConnectionPool extends Agent {
  /** The chosen engine; undefined until a candidate has answered a ping. */
  endpoint: Endpoint | undefined
  /** The API version for requests to it. */
  api: string | undefined
  private finding: Promise<Endpoint> | undefined
  private readonly waiting: { readonly request: ClientRequest; readonly options: unknown }[] = []
  /** Connections that no request has used yet. */
  private readonly unused = new Set<Connection>()
  private dialing = 0
  private readonly watchdog = new Watchdog(this)
  /**
   * Set for a while after the engine has stopped responding, so that teardown requests fail at once instead of timing
   * out.
   */
  private silence: NoEngineError | undefined

  constructor(
    readonly listCandidates: () => EngineCandidates,
    private readonly platform: NodeJS.Platform,
  ) {
    // Keeping connections open is safe, because idle ones do not prevent the process from exiting.
    super({ keepAlive: true, timeout: IDLE_MS })
    this.on('free', () => this.serve())
  }

  /** Keeps `inspect` cheap. dockerode inspects the HTTP agent on every request, even when its debug log is off. */
  [inspect.custom](): string {
    return 'Pool'
  }

  /** Finds the engine. Only success is cached, because the user may start the engine later. @throws NoEngineError */
  find(): Promise<Endpoint> {
    this.finding ??= this.tryCandidates().catch((error: unknown) => {
      this.finding = undefined
      throw error
    })
    return this.finding
  }

  private async tryCandidates(): Promise<Endpoint> {
    const failures: { readonly endpoint: Endpoint; readonly error: unknown }[] = []
    for (const endpoint of this.listCandidates())
      try {
        const connection = await dialAndPing(endpoint)
        this.keep(connection)
        this.api = chooseApi(connection)
        this.endpoint = endpoint
        return endpoint
      } catch (error) {
        failures.push({ endpoint, error })
      }
    // Report the most informative failure: an engine that rejects us, then a stale socket, then a missing one.
    const rank = (error: unknown): number => ['ECONNREFUSED', 'ENOENT'].indexOf(codeOf(error))
    const { endpoint, error } = failures.toSorted((a, b) => rank(a.error) - rank(b.error))[0]!
    throw this.describe(endpoint, error)
  }

  private describe(endpoint: Endpoint, error: unknown): NoEngineError {
    return error instanceof NoEngineError
      ? error
      : new NoEngineError(explainConnectionError(endpoint, error, this.platform))
  }

  private keep(connection: Connection): void {
    const forget = (): void => void this.unused.delete(connection)
    connection.unref()
    connection.setTimeout(IDLE_MS, () => this.unused.delete(connection) && connection.destroy())
    connection.on('error', forget).on('end', forget).on('close', forget)
    this.unused.add(connection)
    this.watchdog.add(connection)
  }

  async ping(): Promise<void> {
    const request = get({ agent: this, socketPath: 'engine', path: '/_ping' })
    const [response] = await once(request, 'response')
    response.resume()
  }

  giveUp(): NoEngineError {
    this.silence = new NoEngineError(
      `the engine at ${describeEndpoint(this.endpoint!)} has not answered for ${MAX_SILENCE_MS / 1000} s; restart it`,
    )
    setTimeout(() => {
      this.silence = undefined
    }, MAX_SILENCE_MS).unref()
    this.failWaiting(this.silence)
    return this.silence
  }

  addRequest(request: ClientRequest, options: unknown): void {
    request.once('response', (response) => reportBreak(request, response))
    this.waiting.push({ request, options })
    this.serve()
  }

  /**
   * Node calls this if it has no idle connection for a request. It may have just discarded those that `serve` has
   * counted, because they have expired while this process was busy. The request then waits again.
   */
  createSocket(request: ClientRequest, options: unknown, onSocket: unknown): void {
    if (this.unused.size === 0) this.waiting.unshift({ request, options })
    else createSocket.call(this, request, options, onSocket)
  }

  /** Gives Node a connection from `unused`. */
  override createConnection(): Connection {
    const [connection] = this.unused
    this.unused.delete(connection!)
    return connection!.ref()
  }

  countIdle(): number {
    const free = Object.values(this.freeSockets).flat()
    return this.unused.size + free.filter((socket) => !socket!.destroyed).length
  }

  private failWaiting(error: unknown): void {
    for (const { request } of this.waiting.splice(0)) Reflect.apply(request.onSocket, request, [undefined, error])
  }

  private serve(): void {
    if (this.silence !== undefined) this.failWaiting(this.silence)
    while (this.waiting.length > 0 && this.countIdle() > 0) {
      const { request, options } = this.waiting.shift()!
      addRequest.call(this, request, options)
    }
    const kind = this.endpoint?.kind
    const max = kind === undefined ? 1 : kind === 'ssh' ? LOGINS_AT_ONCE : Number.POSITIVE_INFINITY
    while (this.dialing < Math.min(this.waiting.length, max)) void this.connect()
  }

  private async connect(): Promise<void> {
    const { endpoint } = this
    this.dialing++
    try {
      if (endpoint === undefined) await this.find()
      else this.keep(await dial(endpoint))
    } catch (error) {
      this.failWaiting(endpoint === undefined ? error : this.describe(endpoint, error))
    }
    this.dialing--
    this.serve()
  }
}
