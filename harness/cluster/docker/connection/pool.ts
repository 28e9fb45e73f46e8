/**
 * This process's connection pool for one engine. The first request chooses the engine among the candidates. The choice is
 * final, so a run never continues on another engine.
 *
 * Node's own agent opens a new connection for every request that finds none idle. An SSH login takes far longer than most
 * requests, so here a request takes whichever comes first: a new connection, or one that another request has released.
 */
import { once } from 'node:events'
import { Agent, type ClientRequest, get, type IncomingMessage } from 'node:http'
import { inspect } from 'node:util'
import { codeOf, describeEndpoint, explain } from './advice.ts'
import type { Candidates } from './choose.ts'
import { type Connection, dial, dialAndPing } from './dial.ts'
import { type Endpoint, NoEngine } from './endpoint.ts'
import { MAX_SILENCE_MS, Watchdog } from './watchdog.ts'

/** By default, sshd begins to drop connections when 10 have not yet logged in. Other processes need some of those. */
const LOGINS_AT_ONCE = 3

/** We close an idle socket before the engine or a proxy does, because their close could race with a request. */
const IDLE_MS = 5000

/** Node's types leave out the method through which every request reaches its agent. */
const { addRequest } = Agent.prototype as unknown as {
  addRequest(this: Agent, request: ClientRequest, options: unknown): void
}

/** dockerode listens only for errors of the request, and would wait forever for the rest of a response that breaks off. */
const reportBreak = (request: ClientRequest, response: IncomingMessage): void => {
  const report = (): void => {
    const error = Object.assign(new Error('the answer broke off'), { code: 'ECONNRESET' })
    if (request.listenerCount('error') > 0) request.emit('error', error)
  }
  // An error that Node reports by itself, such as an abort, comes first.
  response.once('close', () => response.complete || setImmediate(report))
}

export class Pool extends Agent {
  /** The engine that has answered. */
  endpoint: Endpoint | undefined
  private finding: Promise<Endpoint> | undefined
  private readonly waiting: { readonly request: ClientRequest; readonly options: unknown }[] = []
  /** Connections that no request has used yet. */
  private readonly unused = new Set<Connection>()
  private dialing = 0
  private readonly watchdog = new Watchdog(this)
  /** Set for a while after the engine has fallen silent, so that each step of a teardown fails at once. */
  private silence: NoEngine | undefined

  constructor(
    readonly listCandidates: () => Candidates,
    private readonly platform: NodeJS.Platform,
  ) {
    // Node does not let idle connections keep the process alive.
    super({ keepAlive: true, timeout: IDLE_MS })
    this.on('free', () => this.serve())
  }

  /**
   * dockerode formats the agent of every request for its debug log, even if that is off. With all sockets, that takes
   * milliseconds.
   */
  [inspect.custom](): string {
    return 'Pool'
  }

  /** A failure is not remembered: the engine may be started later. @throws NoEngine */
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
        this.keep(await dialAndPing(endpoint))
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

  private describe(endpoint: Endpoint, error: unknown): NoEngine {
    return error instanceof NoEngine ? error : new NoEngine(explain(endpoint, error, this.platform))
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

  giveUp(): NoEngine {
    this.silence = new NoEngine(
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
   * Node calls this for a request that finds no idle connection. `serve` hands it such a request only if `unused` is not
   * empty.
   */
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
    for (const { request } of this.waiting.splice(0))
      Reflect.apply(request.onSocket, request, [undefined, error])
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
