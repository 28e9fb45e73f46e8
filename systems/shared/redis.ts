/**
 * Connections to Redis without retries, queues and reconnections. By default ioredis repeats a command after the
 * connection breaks, and an operation that happened twice would look like an error of the system.
 */
import type { Redis, RedisOptions } from 'ioredis'
import type { WallTime } from '../../harness/index.ts'

export const SERVER_PORT = 6379

export const noRetryOptions = {
  lazyConnect: true,
  disconnectTimeout: 1,
  retryStrategy: () => null,
  maxRetriesPerRequest: 0,
  enableOfflineQueue: false,
  autoResendUnfulfilledCommands: false,
  autoResubscribe: false,
  reconnectOnError: null,
  sentinelRetryStrategy: () => null,
  protocol: 2,
  replyMapping: 'legacy',
  disableClientInfo: true,
} as const satisfies RedisOptions

/** Connects to the server. @throws the underlying error, which ioredis itself reports only as an event */
export const connect = async (redis: Redis): Promise<void> => {
  let reason: unknown
  // The listener is never removed, because ioredis prints errors if there is none.
  redis.on('error', (error: unknown) => {
    reason ??= error
  })
  try {
    await redis.connect()
  } catch (error) {
    redis.disconnect()
    throw reason ?? error
  }
}

/** Runs one query on a new connection, then closes the connection. */
export const queryAndClose = async <T>(opened: Promise<Redis>, question: (redis: Redis) => Promise<T>): Promise<T> => {
  const redis = await opened
  try {
    return await question(redis)
  } finally {
    redis.disconnect()
  }
}

/** The time on a server's clock. */
export const readClock = async (redis: Redis): Promise<WallTime> => {
  const [s, us] = await redis.time()
  return { ms: Number(s) * 1000 + Number(us) / 1000, withinMs: 0 }
}
