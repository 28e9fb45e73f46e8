/**
 * A client of the Redlock algorithm, which builds a lock with a lease from independent Redis servers.
 *
 * The client sends `SET key random NX PX ttl` to every server. It holds the lock if a majority grants it and the lease
 * has time left after subtracting the elapsed time and an allowance for clock drift. Otherwise it deletes its key on
 * every server. The random value ensures that a client deletes only its own key.
 *
 * Example: with a lease of 1000 ms, 3 of 5 servers grant the lock within 30 ms. The client holds it, with 1000 - 30 -
 * (10 + 2) = 958 ms left.
 *
 * Cost: one parallel round trip to all servers to acquire, and one to release.
 * Source: redis.io, "Distributed Locks with Redis". The Node libraries are not used, because they retry on their own
 * and have been unmaintained since 2022.
 */
import { randomUUID } from 'node:crypto'
import { Redis } from 'ioredis'
import {
  type Client,
  type ClientContext,
  type ClusterNode,
  DefiniteError,
  type LockCall,
  monotonicMs,
} from '../../harness/index.ts'
import { connect, noRetryOptions, SERVER_PORT } from '../shared/redis.ts'

/**
 * The timeout of a request to one server, ms. It is short so that waiting for a dead server uses up little of the
 * lease.
 */
const ANSWER_LIMIT_MS = 50
const CONNECT_LIMIT_MS = 200

/** Connects to one Redis server. @throws the driver's error if the server is unreachable */
export const openServer = async (node: ClusterNode): Promise<Redis> => {
  const redis = new Redis({
    ...noRetryOptions,
    ...node.endpoint(SERVER_PORT),
    connectTimeout: CONNECT_LIMIT_MS,
    commandTimeout: ANSWER_LIMIT_MS,
    enableReadyCheck: false,
  })
  await connect(redis)
  return redis
}

/** The allowance for clock drift, as a fraction of the lease. */
const DRIFT = 0.01
/** The precision with which Redis expires keys, ms. */
const EXPIRY_MS = 2

const RELEASE = `#!lua
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`

export const openLock = async ({ cluster }: ClientContext): Promise<Client<LockCall>> => {
  const servers = cluster.nodes.map((node) => new Server(node))
  /** Maps each lock that this client holds to the random value that the client stored in it. */
  const heldValues = new Map<string, string>()
  return {
    invoke: async (call) => {
      const name = `lock:${call.key}`
      if (call.f === 'release') {
        await release(servers, name, heldValues.get(name))
        heldValues.delete(name)
        return null
      }
      const value = randomUUID()
      await acquire(servers, name, value, call.value.ttlMs)
      heldValues.set(name, value)
      return call.value
    },
    servedBy: () => cluster.nodes.map(({ name }) => name).join('+'),
    close: async () => {
      for (const server of servers) server.close()
    },
  }
}

/** Tries to take the lock on a majority of the servers. @throws DefiniteError if the client does not get the lock */
const acquire = async (servers: readonly Server[], name: string, value: string, ttlMs: number): Promise<void> => {
  const begun = monotonicMs()
  const votes = await askAll(servers, (redis) => redis.set(name, value, 'PX', ttlMs, 'NX'))
  const granted = votes.filter((vote) => vote === 'OK').length
  const leftMs = ttlMs - (monotonicMs() - begun) - (ttlMs * DRIFT + EXPIRY_MS)
  if (granted > servers.length / 2 && leftMs > 0) return
  await release(servers, name, value)
  throw new DefiniteError(`${granted} of ${servers.length} servers granted it`)
}

/** Releases the lock on every server that answers. */
const release = async (servers: readonly Server[], name: string, value: string | undefined): Promise<void> => {
  if (value === undefined) throw new DefiniteError('this client does not hold it')
  await askAll(servers, (redis) => redis.eval(RELEASE, 1, name, value))
}

/** Sends a request to all servers in parallel. The result has undefined for each server that did not answer. */
const askAll = (
  servers: readonly Server[],
  question: (redis: Redis) => Promise<unknown>,
): Promise<readonly unknown[]> => Promise.all(servers.map((server) => server.ask(question).catch(() => undefined)))

/** A connection to one server. After an error, the next request reconnects. */
class Server {
  private connection: Promise<Redis> | undefined

  constructor(private readonly node: ClusterNode) {}

  async ask<T>(question: (redis: Redis) => Promise<T>): Promise<T> {
    this.connection ??= openServer(this.node)
    try {
      return await question(await this.connection)
    } catch (error) {
      // Close the connection, so that a late reply is not mistaken for the reply to a later request.
      this.close()
      throw error
    }
  }

  close(): void {
    this.connection?.then(
      (redis) => redis.disconnect(),
      () => {},
    )
    this.connection = undefined
  }
}
