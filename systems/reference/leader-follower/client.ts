/**
 * Clients write to the leader. Their consistency guarantee depends on which replica they read from (Kleppmann 2017,
 * chapter 5, "Problems with Replication Lag").
 */
import type { Call, Client, ClientContext, IdCall, Json, ReadWriteCall } from '../../../harness/index.ts'
import { adaptSet, type PerformCall } from '../../shared/clients.ts'
import { Connections } from '../shared/client.ts'
import type { Command } from '../shared/store.ts'
import { ID_LIST_KEY } from './replica.ts'

interface PositionedReply {
  readonly value: Json
  /** The length of the log that the answer reflects. */
  readonly position: number
}

class Session {
  readonly connections: Connections
  private readonly name: string
  /** The replicas to try, starting with the client's own node. */
  private readonly servers: readonly string[]
  private readonly memory: Map<string, unknown>
  private leader = 0
  private writes = 0

  constructor(private readonly context: ClientContext) {
    const { cluster, node, session = new Map() } = context
    this.connections = new Connections(cluster)
    this.name = cluster.messages!.name()
    this.servers = [...new Set([node, ...cluster.nodes].filter(({ serves }) => serves).map(({ name }) => name))]
    this.memory = session
  }

  private get position(): number {
    return (this.memory.get('position') as number | undefined) ?? 0
  }

  private remember({ value, position }: PositionedReply): Json {
    // Track the log position only with synchronous replication. A failover may discard an asynchronous write, and reads
    // would then wait for a position that no replica has.
    if (this.context.options.replication === 'synchronous')
      this.memory.set('position', Math.max(this.position, position))
    return value
  }

  async write(command: Command, signal: AbortSignal): Promise<Json> {
    const { connections, servers } = this
    const request = { client: this.name, number: ++this.writes, command }
    const answer = await connections.retry((nth) => {
      if (nth > 0) this.leader = (this.leader + 1) % servers.length
      return connections.call<PositionedReply>(servers[this.leader]!, { type: 'Write', request }, signal)
    })
    return this.remember(answer)
  }

  async read(key: string, signal: AbortSignal): Promise<Json> {
    const { connections, servers } = this
    const { reads, bug } = this.context.options
    const answer = await connections.retry((nth) => {
      const position = reads === 'position' && !(bug === 'LF3' && nth > 0) ? this.position : 0
      const server = servers[reads === 'sticky' ? 0 : nth % servers.length]!
      return connections.call<PositionedReply>(server, { type: 'Read', key, position }, signal)
    })
    return this.remember(answer)
  }
}

const sessionClient =
  <C extends Call>(perform: (session: Session) => PerformCall<C>) =>
  async (context: ClientContext): Promise<Client<C>> => {
    const session = new Session(context)
    return { invoke: perform(session), close: () => session.connections.close() }
  }

export const clients = {
  session: sessionClient<ReadWriteCall>((session) => async ({ f, key, value }, signal) => {
    const done = f === 'read' ? session.read(`${key}`, signal) : session.write({ f, key: `${key}`, value }, signal)
    return (await done) as number | null
  }),
  set: sessionClient((session) =>
    adaptSet({
      read: async (signal) => ((await session.read('set', signal)) ?? []) as readonly number[],
      add: (value, signal) => session.write({ f: 'append', key: 'set', value }, signal),
    }),
  ),
  id: sessionClient<IdCall>(
    (session) => async (_, signal) => Number(await session.write({ f: 'append', key: ID_LIST_KEY, value: 0 }, signal)),
  ),
}
