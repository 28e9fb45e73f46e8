/** Connects to the Redis or Valkey of a queue, or starts one. */

import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { execa } from 'execa'
import { Redis } from 'ioredis'
import bullmq from '#vendor/bullmq'
import type { ClusterName } from '../../results/run-parameters.ts'
import { codedMessageOf, EnvironmentError, UsageError } from '../errors.ts'
import type { Job } from '../executor/executor.ts'
import { succeeds } from '../promises.ts'
import { nameQueue, PREFIX, type Presence, type Session } from './protocol.ts'

const RECONNECT_MS = 500
/** A server that answers nothing for so long is no Redis. */
const HANDSHAKE_MS = 5000

/** The address without its password, for messages and files. */
export const hidePassword = (address: string): string =>
  address.replace(/(\/\/[^:/]*):.*@/, '$1:…@').replace(/\?.*/, '?…')

/** @throws UsageError if this is not the address of a Redis */
export const checkAddress = (address: string): void => {
  if (!/^rediss?:\/\/./.test(address) || !URL.canParse(address))
    throw new UsageError(
      `--queue ${hidePassword(address)}: expected redis://[:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS`,
    )
}

/**
 * Opens a connection that comes back by itself after a restart of the server. Meanwhile its commands fail at once.
 * @throws UsageError if something other than Redis answers, or Redis refuses; EnvironmentError if nothing answers
 */
export const connect = async (address: string): Promise<Redis> => {
  checkAddress(address)
  const redis = new Redis(address, {
    ...{ lazyConnect: true, enableOfflineQueue: false, maxRetriesPerRequest: 0 },
    ...{ connectTimeout: HANDSHAKE_MS, socketTimeout: 60_000 },
    retryStrategy: () => RECONNECT_MS,
  })
  let isOpen = false
  redis.on('connect', () => {
    isOpen = true
  })
  const failed = new Promise<never>((_, reject) => redis.on('error', reject))
  const silent = delay(HANDSHAKE_MS, undefined, { ref: false }).then(() => {
    throw new Error(`no answer within ${HANDSHAKE_MS / 1000} s`)
  })
  try {
    await Promise.race([failed, silent, redis.connect().then(() => redis.eval('return 1', 0))])
    return redis
  } catch (error) {
    redis.disconnect()
    const [place, reason] = [`--queue ${hidePassword(address)}`, codedMessageOf(error)]
    // A proxy or a tunnel accepts the connection, and closes it if its server is down.
    if (!isOpen || /Connection is closed|ECONNRESET|EPIPE/.test(reason))
      throw new EnvironmentError(`${place}: no Redis answers there (${reason})`)
    if (/^(NOAUTH|WRONGPASS)/.test(reason))
      throw new UsageError(
        `${place}: the password is wrong or missing; expected redis://:PASSWORD@HOST`,
      )
    if (/^(NOPERM|ERR|DENIED)/.test(reason))
      throw new UsageError(`${place}: Redis refuses the connection: ${reason}`)
    throw new UsageError(`${place}: expected Redis or Valkey, but another kind of server answers`)
  }
}

/** Connects, and waits if no Redis answers yet: workers may start before it. @returns undefined if the signal aborts first */
export const awaitRedis = async (
  address: string,
  signal: AbortSignal,
  printLine: (line: string) => void,
): Promise<Redis | undefined> => {
  for (let isFirst = true; !signal.aborted; isFirst = false)
    try {
      return await connect(address)
    } catch (error) {
      if (!(error instanceof EnvironmentError)) throw error
      if (isFirst) printLine(`${error.message}; waiting for it`)
      await delay(RECONNECT_MS)
    }
  return undefined
}

/** Options for BullMQ's workers and listeners, whose commands wait until the server is back. */
export const waitingConnection = (url: string) => ({
  connection: { url, maxRetriesPerRequest: null, retryStrategy: () => RECONNECT_MS },
  prefix: PREFIX,
  skipVersionCheck: true,
})

/** Waits for the end of a clean-up, but not for a server that is gone. */
export const giveTime = (work: Promise<unknown>, ms = 2000): Promise<unknown> =>
  Promise.race([succeeds(work), delay(ms, undefined, { ref: false })])

/** An entry that is not repeated for so long disappears, ms. */
const ENTRY_MS = 15_000

/** A list in Redis whose entries disappear when their writers die. */
class Roster<Entry extends { readonly id: string }> {
  constructor(
    private readonly redis: Redis,
    private readonly key: string,
  ) {}

  async publish(entry: Entry): Promise<void> {
    await this.redis.set(`${this.key}:${entry.id}`, JSON.stringify(entry), 'PX', ENTRY_MS)
    await this.redis.sadd(this.key, entry.id)
  }

  async list(): Promise<readonly Entry[]> {
    const ids = (await this.redis.smembers(this.key)).toSorted()
    const texts =
      ids.length === 0 ? [] : await this.redis.mget(ids.map((id) => `${this.key}:${id}`))
    const gone = ids.filter((_, nth) => texts[nth] === null)
    if (gone.length > 0) await this.redis.srem(this.key, gone)
    return texts.flatMap((text) => (text === null ? [] : [JSON.parse(text) as Entry]))
  }

  async remove(id: string): Promise<void> {
    await this.redis.multi().del(`${this.key}:${id}`).srem(this.key, id).exec()
  }
}

export const sessionsIn = (redis: Redis) => new Roster<Session>(redis, `${PREFIX}:sessions`)
export const workersIn = (redis: Redis) => new Roster<Presence>(redis, `${PREFIX}:workers`)

/** Removes the queues of a session with all their jobs. */
export const removeQueues = async (
  redis: Redis,
  session: string,
  clusters: readonly ClusterName[],
) => {
  for (const cluster of clusters) {
    const queue = openQueue(redis, session, cluster)
    await queue.obliterate({ force: true }).finally(() => queue.close())
  }
  await redis.hdel(QUEUES, session)
}

/** Session → its kinds of cluster. Unlike the session's own entry, this outlives a killed command. */
const QUEUES = `${PREFIX}:queues`

/** Notes the queues of a session that is announced, and removes those that killed commands have left. */
export const registerQueues = async (
  redis: Redis,
  { id, clusters }: Pick<Session, 'id' | 'clusters'>,
) => {
  await redis.hset(QUEUES, id, clusters.join())
  const all = await redis.hgetall(QUEUES)
  for (const { id: alive } of await sessionsIn(redis).list()) delete all[alive]
  for (const [dead, names] of Object.entries(all))
    await removeQueues(redis, dead, names.split(',').filter(Boolean) as ClusterName[])
}

/** The queue for one kind of cluster. It shares the connection, and does not close it. */
export const openQueue = (redis: Redis, session: string, cluster: ClusterName) =>
  new bullmq.Queue<Job>(nameQueue(session, cluster), {
    ...{ connection: redis, prefix: PREFIX, skipVersionCheck: true },
    streams: { events: { maxLen: 1000 } },
  }).on('error', () => {})

export const findFreePort = (): Promise<number> =>
  new Promise((resolve, reject) => {
    const server = createServer().on('error', reject)
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo
      server.close(() => resolve(port))
    })
  })

/**
 * Runs a server until the pipe from its parent closes, so that it also ends if schism is killed. The password comes through that
 * pipe, because every user can read a command line.
 */
const UNTIL_END_OF_INPUT =
  'read -r secret; echo "requirepass $secret" | "$@" & read -r _; kill $!; wait'

export interface LocalRedis {
  readonly address: string
  stop(): Promise<void>
}

/** Starts a server on loopback that keeps nothing on disk. @throws EnvironmentError if none is installed */
export const startLocalRedis = async (password: string): Promise<LocalRedis> => {
  const find = 'command -v redis-server || command -v valkey-server'
  const { stdout: server } = await execa('sh', ['-c', find], { reject: false })
  if (!server)
    throw new EnvironmentError(
      '--queue without an address needs redis-server or valkey-server: apt-get install redis-server',
    )
  const port = await findFreePort()
  const options = ['--bind', '127.0.0.1', '--port', `${port}`, '--save', '', '--dir', tmpdir()]
  const argv = ['-c', UNTIL_END_OF_INPUT, 'sh', server, '-', ...options]
  // In a process group of its own, because results must still arrive after Ctrl-C.
  const child = execa('sh', argv, { detached: true, reject: false, stdout: 'ignore' })
  child.stdin.write(`${password}\n`)
  const address = `redis://:${password}@127.0.0.1:${port}`
  const stop = async (): Promise<void> => {
    child.stdin.end()
    await child
  }
  for (let attempts = 300; attempts > 0; attempts--) {
    if (await succeeds(connect(address).then((redis) => redis.disconnect())))
      return { address, stop }
    await delay(50)
  }
  await stop()
  throw new EnvironmentError(`${server} did not start on port ${port}`)
}
