/**
 * Clients of the replicated stores. Each request carries the client's name and a sequence number, so a store executes
 * it only once, however often it arrives. Unlike the clients of other systems, these can therefore retry safely: they
 * resend a request to the leader that a reply names, or else to the next node.
 */
import {
  type Body,
  type Call,
  type Client,
  type ClientContext,
  type Cluster,
  DefiniteError,
  type ElectionCall,
  isDefinite,
  type Messages,
  type NodeConnection,
  Refused,
} from '../../../harness/index.ts'
import { adaptRegisters, adaptSet, type PerformCall } from '../../shared/clients.ts'
import { findPrimaries } from '../../shared/health.ts'
import type { Request, Result, Command as StoreCommand } from './store.ts'

/** How long a node may take to answer before the client asks the next one, ms. */
const ANSWER_MS = 250
/** The pause between two attempts when no leader is known, ms. */
const RETRY_MS = 30

/**
 * Opens clients of a store whose commands have the type `Command`.
 * @param reads `own-node` if every node serves reads; each client then tries its own node first
 */
export const retryingClient =
  <C extends Call, Command extends { readonly f: string } = StoreCommand>(
    perform: (execute: (command: Command, signal: AbortSignal) => Promise<Result>) => PerformCall<C>,
    reads: 'last-node' | 'own-node' = 'last-node',
  ) =>
  async (context: ClientContext): Promise<Client<C>> => {
    const readsAt = reads === 'own-node' ? context.node.name : undefined
    const client = new RetryingClient<Command>(context, readsAt)
    const invoke = perform((command, signal) => client.execute(command, signal))
    return { invoke, close: () => client.close() }
  }

type Execute = (command: StoreCommand, signal: AbortSignal) => Promise<Result>

const performOnRegisters = (execute: Execute) => {
  const ask = async (command: StoreCommand, signal: AbortSignal) =>
    (await execute(command, signal)).value as number | null
  return adaptRegisters({
    read: (key, signal) => ask({ f: 'read', key: `register/${key}` }, signal),
    write: (key, value, signal) => ask({ f: 'write', key: `register/${key}`, value }, signal),
    compareAndSet: (key, from, to, signal) => ask({ f: 'cas', key: `register/${key}`, from, to }, signal),
  })
}

export const openRegister = retryingClient(performOnRegisters)
export const openRegisterWithLocalReads = retryingClient(performOnRegisters, 'own-node')

export const openSet = retryingClient((execute: Execute) =>
  adaptSet({
    read: async (signal) => ((await execute({ f: 'read', key: 'set' }, signal)).value ?? []) as readonly number[],
    add: (value, signal) => execute({ f: 'append', key: 'set', value }, signal),
  }),
)

/** Opens a client that asks its own node for the current term and leader. */
export const openLeader = async ({ cluster, node }: ClientContext): Promise<Client<ElectionCall>> => {
  const conversation = await cluster.messages!.open(node.name)
  return {
    invoke: async (_, signal) => {
      const { term, leader } = await conversation.request({ type: 'status' }, signal, ANSWER_MS)
      return { term: (term as string | number) ?? null, leader: (leader as string) ?? null }
    },
    close: () => conversation.close(),
  }
}

/** The nodes that currently claim to be leader. */
export const findLeaders = (cluster: Cluster, signal: AbortSignal): Promise<readonly string[]> =>
  findPrimaries(cluster.nodes, async ({ name }) => (await askStatus(cluster, name, signal)).leads === true)

/** Fetches the status of the given nodes, by default of all. @throws when a node does not answer */
export const askStatuses = (cluster: Cluster, nodes = cluster.nodes): Promise<readonly Body[]> =>
  Promise.all(nodes.map(({ name }) => askStatus(cluster, name)))

const askStatus = (
  { messages }: Cluster,
  node: string,
  signal: AbortSignal = new AbortController().signal,
): Promise<Body> => askOnce(messages!, node, { type: 'status' }, signal, ANSWER_MS)

/**
 * Readiness check: throws unless all nodes answer, exactly one server is leader, and all servers are in the same term.
 */
export const requireSingleLeader = async (cluster: Cluster): Promise<void> => {
  const answers = await askStatuses(cluster)
  const servers = answers.filter((_, n) => cluster.nodes[n]!.serves)
  const leaders = servers.filter(({ leads }) => leads === true)
  const terms = new Set(servers.map(({ term }) => term))
  if (leaders.length !== 1 || terms.size !== 1) throw new Error(`${leaders.length} leaders, ${terms.size} terms`)
}

/** Sends one request on a new connection, then closes the connection. */
export const askOnce = async (
  messages: Messages,
  node: string,
  body: Body,
  signal: AbortSignal,
  withinMs: number,
): Promise<Body> => {
  const conversation = await messages.open(node)
  try {
    return await conversation.request(body, signal, withinMs)
  } finally {
    await conversation.close()
  }
}

/** A client that retries each command until a node executes it or the operation times out. */
export class RetryingClient<C extends { readonly f: string } = StoreCommand> {
  private readonly name: string
  private readonly nodes: readonly string[]
  private readonly conversations = new Map<string, Promise<NodeConnection>>()
  private target: string
  private requests = 0

  /** @param readsAt the node that reads try first; by default, the node that answered last */
  constructor(
    private readonly context: ClientContext,
    private readonly readsAt?: string,
  ) {
    const { cluster, node } = context
    this.nodes = cluster.nodes.filter(({ serves }) => serves).map(({ name }) => name)
    this.target = node.name
    this.name = cluster.messages!.name()
  }

  /** @throws DefiniteError when the command was certainly not executed; another error when the outcome is unknown */
  async execute(command: C, signal: AbortSignal): Promise<Result> {
    const request: Request<C> = { client: this.name, number: ++this.requests, command }
    let mayHaveHappened = false
    if (command.f === 'read') this.target = this.readsAt ?? this.target
    for (;;) {
      if (signal.aborted) {
        if (mayHaveHappened) throw new Error('no answer in time')
        throw new DefiniteError('every node refused the request')
      }
      const answer = await this.ask(request, signal)
      if (answer.type === 'request_ok') return answer as unknown as Result
      if (!isDefinite(answer.code as number)) mayHaveHappened = true
      await this.chooseTarget(answer)
    }
  }

  async close(): Promise<void> {
    for (const conversation of this.conversations.values()) await (await conversation).close()
  }

  private async ask(request: Request<C>, signal: AbortSignal): Promise<Body> {
    try {
      const known = this.conversations.get(this.target)
      const conversation = known ?? this.context.cluster.messages!.open(this.target)
      this.conversations.set(this.target, conversation)
      return await (await conversation).request({ type: 'request', request }, signal, ANSWER_MS)
    } catch (error) {
      return { type: 'error', code: error instanceof DefiniteError ? 11 : 0 }
    }
  }

  /** Switches to the leader that the answer names, or else to the next node. */
  private async chooseTarget({ leader }: Body): Promise<void> {
    const next = this.nodes[(this.nodes.indexOf(this.target) + 1) % this.nodes.length]!
    this.target = typeof leader === 'string' && leader !== this.target ? leader : next
    if (leader === undefined) await this.context.cluster.sleep(RETRY_MS)
  }
}

/**
 * Readiness check: throws unless all nodes answer, none reports that it is not ready, and exactly `count` are leaders.
 */
export const requireLeaders =
  (count: number) =>
  async (cluster: Cluster): Promise<void> => {
    const answers = await askStatuses(cluster)
    const leaders = answers.filter(({ leads }) => leads === true).length
    const unready = cluster.nodes.filter((_, nth) => answers[nth]!.isReady === false)
    if (leaders !== count) throw new Error(`${leaders} leaders`)
    if (unready.length > 0) throw new Error(`waiting for ${unready.map(({ name }) => name).join(', ')}`)
  }

/** Opens retrying clients that send each call unchanged. A `null` result means that the system refused the call. */
export const forwardingClient = <C extends Call>() =>
  retryingClient<C, C>((execute) => async (call, signal) => {
    const { f, key, value: given } = call
    const { value } = await execute({ f, key, value: given } as C, signal)
    if (value === null) throw new Refused(given)
    return value
  })

/** A client's connections to all nodes. */
export class Connections {
  private readonly open = new Map<string, Promise<NodeConnection>>()

  constructor(private readonly cluster: Cluster) {}

  /**
   * Sends a request once. Returns undefined after an error or a timeout.
   * @throws when the whole operation has timed out
   */
  async call<T = object>(node: string, body: Body, signal: AbortSignal, withinMs = ANSWER_MS): Promise<T | undefined> {
    if (signal.aborted) throw new Error('no answer in time')
    const conversation = this.open.getOrInsertComputed(node, () => this.cluster.messages!.open(node))
    const answer = await (await conversation).request(body, signal, withinMs).catch(() => undefined)
    return answer?.type === 'error' ? undefined : (answer as T | undefined)
  }

  /** Retries `attempt`, with pauses, until it returns something other than undefined. */
  async retry<T>(attempt: (nth: number) => Promise<T | undefined>): Promise<T> {
    for (let nth = 0; ; nth++) {
      const result = await attempt(nth)
      if (result !== undefined) return result
      await this.cluster.sleep(RETRY_MS)
    }
  }

  async close(): Promise<void> {
    for (const conversation of this.open.values()) await (await conversation).close()
  }
}
