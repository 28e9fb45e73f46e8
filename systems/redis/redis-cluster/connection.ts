/**
 * A Redis Cluster client. ioredis finds the server that owns a key, follows redirects (MOVED and ASK), and retries only
 * commands that a server rejected. ioredis reports an unsent command (`fail`) with the same error as a lost response
 * (`info`), so this file tracks which commands were sent.
 */
import type { Socket } from 'node:net'
import { Cluster, type Command, type Redis, type RedisOptions } from 'ioredis'
import { type ClusterNode, DefiniteError } from '../../../harness/index.ts'
import { withTimeout } from '../../shared/health.ts'
import { noRetryOptions, SERVER_PORT } from '../../shared/redis.ts'

/** The timeout for connecting to the cluster. It leaves time to try a second server if the first does not answer. */
const OPEN_LIMIT_MS = 1500
const CONNECT_LIMIT_MS = 400

/** The message with which ioredis fails all pending commands, sent or not, when a connection closes. */
const CLOSED = 'Connection is closed.'

export class StrictCluster extends Cluster {
  /** The nodes of the cluster, by `host:port` of their endpoints. */
  readonly nodeNames = new Map<string, string>()
  /** The node that each command of the current call was last sent to. A redirect replaces the entry. */
  private readonly destinations = new Map<Command, string | undefined>()
  /** The socket on which the last command was sent. */
  private socket: Socket | undefined

  /** The nodes that received the commands since `beginCall`. */
  get servedBy(): string | undefined {
    const names = [...new Set(this.destinations.values())].filter((name) => name !== undefined)
    return names.length === 0 ? undefined : names.sort().join('+')
  }

  beginCall(): void {
    this.destinations.clear()
  }

  private get lastServer(): Redis | undefined {
    return this.nodes().find(({ stream }) => stream === this.socket)
  }

  override sendCommand(command: Command, ...place: never[]): unknown {
    let sentTo: Socket | undefined
    const { reject } = command
    const write = command.toWritable.bind(command)
    command.toWritable = (socket) => {
      this.socket = sentTo = socket as Socket
      const { host, port } = this.lastServer?.options ?? {}
      this.destinations.set(command, this.nodeNames.get(`${host}:${port}`))
      return write(socket)
    }
    command.reject = (error) => {
      // The command was not executed if it was never written, or if its last socket is still open. In the second case,
      // that server redirected the command and the new server never received it.
      const isUnsent = error.message === CLOSED && sentTo?.destroyed !== true
      reject(isUnsent ? new DefiniteError('no connection to the server that has the key') : error)
    }
    return super.sendCommand(command, ...place)
  }

  /** Sends WAIT to the server that executed the last command. */
  override wait(replicas: number, limitMs: number): Promise<number> {
    const server = this.lastServer
    if (server === undefined) throw new Error('the connection is closed')
    return server.wait(replicas, limitMs)
  }
}

/** Connects to a cluster that has these nodes. */
export const openCluster = async (
  nodes: readonly ClusterNode[],
  { reads, ...login }: Pick<RedisOptions, 'username' | 'password' | 'keyPrefix'> & { readonly reads?: string },
): Promise<StrictCluster> => {
  const endpointOf = (place: string) => {
    const at = place.lastIndexOf(':')
    const host = place.slice(0, at)
    const port = Number(place.slice(at + 1))
    // With --hosts, several nodes may share a host.
    const here = nodes
      .filter(({ address, name }) => host === address || host === name)
      .map((node) => node.endpoint(port))
    return here.find((endpoint) => endpoint.port === port) ?? here[0] ?? null
  }
  const client = new StrictCluster(
    nodes.map((node) => node.endpoint(SERVER_PORT)),
    {
      keyPrefix: login.keyPrefix ?? '',
      lazyConnect: true,
      enableOfflineQueue: false,
      clusterRetryStrategy: () => null,
      retryDelayOnFailover: 0,
      retryDelayOnClusterDown: 0,
      slotsRefreshTimeout: CONNECT_LIMIT_MS,
      scaleReads: reads === 'replica' ? 'slave' : 'master',
      redisOptions: {
        ...noRetryOptions,
        ...login,
        connectTimeout: CONNECT_LIMIT_MS,
        // A server that is still loading its data refuses commands.
        enableReadyCheck: false,
      },
      // Servers announce cluster-internal addresses, so translate those into endpoints that the client can reach.
      natMap: endpointOf,
    },
  )
  for (const node of nodes) {
    const { host, port } = node.endpoint(SERVER_PORT)
    client.nodeNames.set(`${host}:${port}`, node.name)
  }
  client.on('error', () => {})
  const close = (): void => client.disconnect()
  try {
    await withTimeout({ limitMs: OPEN_LIMIT_MS }, close, () => client.connect())
    return client
  } catch (error) {
    close()
    throw error
  }
}
