/** Connections to the primary, to a replica, or to a given server or Sentinel. */
import { Redis, type RedisOptions } from 'ioredis'
import type { Cluster, ClusterNode } from '../../../harness/index.ts'
import { prefixErrorsWithNode, type TimeoutOptions, withTimeout } from '../../shared/health.ts'
import { connect, noRetryOptions, SERVER_PORT } from '../../shared/redis.ts'
import { PRIMARY_NAME, SENTINEL_PORT } from './nodes.ts'

/**
 * The timeout for finding the primary, connecting and checking its role. It leaves time to skip Sentinels that do not
 * answer.
 */
const OPEN_LIMIT_MS = 1500
const CONNECT_LIMIT_MS = 400

const strict = { ...noRetryOptions, connectTimeout: CONNECT_LIMIT_MS }

/** A connection to one server. */
export class ServerConnection extends Redis {
  /** The name of the server, if the client had to search for it. */
  servedBy: string | undefined
}

/**
 * Connects to the primary that a Sentinel reports, and verifies its role. Clients of different nodes ask different
 * Sentinels first, like applications on different machines.
 */
export const openPrimary = async (cluster: Cluster, node: ClusterNode): Promise<ServerConnection> => {
  const servers = cluster.nodes.filter(({ role }) => role === 'server')
  const sentinels = cluster.nodes.filter(({ role }) => role === 'sentinel')
  const first = servers.findIndex(({ name }) => name === node.name) % sentinels.length
  let primary: ClusterNode | undefined
  const redis = await openChecked({
    ...strict,
    sentinels: rotated(sentinels, first).map((sentinel) => sentinel.endpoint(SENTINEL_PORT)),
    name: PRIMARY_NAME,
    role: 'master',
    updateSentinels: false,
    sentinelCommandTimeout: CONNECT_LIMIT_MS,
    // Sentinels announce cluster-internal addresses, so translate those into endpoints that the client can reach.
    // Only here does ioredis reveal which server the Sentinel named.
    natMap: (announced: string) => {
      primary = servers.find(({ address }) => `${address}:${SERVER_PORT}` === announced)
      return primary?.endpoint(SERVER_PORT) ?? null
    },
  })
  redis.servedBy = primary?.name
  return redis
}

/** Connects to a server of any role. */
export const openServer = (
  node: ClusterNode,
  login: Pick<RedisOptions, 'username' | 'password' | 'keyPrefix'>,
): Promise<ServerConnection> => openChecked({ ...strict, ...node.endpoint(SERVER_PORT), ...login })

/** Connects to the first server that is a replica, starting with the client's own node. */
export const openReplica = async (cluster: Cluster, node: ClusterNode): Promise<ServerConnection> => {
  const servers = cluster.nodes.filter(({ role }) => role === 'server')
  const own = servers.findIndex(({ name }) => name === node.name)
  for (const server of rotated(servers, own)) {
    try {
      const replica = await openChecked({ ...strict, ...server.endpoint(SERVER_PORT) }, async (redis) => {
        if ((await redis.role())[0] !== 'slave') throw new Error('not a replica')
      })
      replica.servedBy = server.name
      return replica
    } catch {
      // This server is unreachable or is the primary, so try the next one.
    }
  }
  throw new Error('no server says that it is a replica')
}

/** Queries one node on a new connection. This works even while the node is loading its data. */
export const queryNode = async <T>(
  node: ClusterNode,
  port: number,
  limits: TimeoutOptions,
  question: (redis: Redis) => Promise<T>,
): Promise<T> => {
  const redis = new Redis({ ...strict, ...node.endpoint(port), enableReadyCheck: false })
  const close = (): void => redis.disconnect()
  const answer = withTimeout(limits, close, async () => {
    await connect(redis)
    return question(redis)
  })
  return prefixErrorsWithNode(node, answer.finally(close))
}

/** Opens a connection and runs `check` on it. Closes the connection if either step fails. */
const openChecked = async (
  // ioredis derives the types of replies from this option.
  options: RedisOptions & { readonly replyMapping: 'legacy' },
  check = async (_: Redis): Promise<void> => {},
): Promise<ServerConnection> => {
  const redis = new ServerConnection(options)
  const close = (): void => redis.disconnect()
  try {
    await withTimeout({ limitMs: OPEN_LIMIT_MS }, close, async () => {
      await connect(redis)
      await check(redis)
    })
    return redis
  } catch (error) {
    close()
    throw error
  }
}

const rotated = <T>(items: readonly T[], first: number): readonly T[] => [
  ...items.slice(first),
  ...items.slice(0, first),
]
