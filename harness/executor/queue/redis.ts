/** Connects to the Redis or Valkey of a queue, or starts one. */

import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { Queue } from 'bullmq'
import { execa } from 'execa'
import { Redis } from 'ioredis'
import type { z } from 'zod'
import { type BackendName, backendNames } from '../../../results/contracts/backends.ts'
import { codedMessageOf, EnvironmentError, UsageError } from '../../base/errors.ts'
import { findOnPath, hasSignals, processGroupOptions } from '../../base/platform.ts'
import { succeeds } from '../../base/promises.ts'
import { BadEntry, parseEntry, type ReportBadEntry } from './entries.ts'
import {
  ENTRY_TTL_MS,
  formatQueueName,
  type Heartbeat,
  heartbeatSchema,
  REDIS_KEY_PREFIX,
  type Session,
  sessionSchema,
} from './protocol.ts'
import type { Signer } from './signer.ts'

const RECONNECT_MS = 500
/** A server that stays silent this long is assumed not to be Redis. */
const HANDSHAKE_MS = 5000

/** The address without its password, for messages and files. */
export const hidePassword = (address: string): string =>
  address.replace(/^(\w+:\/\/)?([^:/@]*:)?.*@/s, '$1$2…@').replace(/\?.*/, '?…')

/** @throws UsageError if this is not the address of a Redis */
export const checkAddress = (address: string): void => {
  if (!/^rediss?:\/\/./.test(address) || !URL.canParse(address))
    throw new UsageError(
      `--queue ${hidePassword(address)}: expected redis://[:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS`,
    )
}

/**
 * Opens a connection that reconnects after a server restart. Commands fail immediately while it is down.
 * @throws UsageError if something other than Redis answers, or Redis refuses; EnvironmentError if nothing answers
 */
export const connect = async (address: string): Promise<Redis> => {
  checkAddress(address)
  const redis = new Redis(address, {
    lazyConnect: true,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    connectTimeout: HANDSHAKE_MS,
    socketTimeout: 60_000,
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
    // A closed connection also means "no Redis": a proxy or tunnel accepts the connection, then closes it if its server
    // is down.
    if (!isOpen || /Connection is closed|ECONNRESET|EPIPE/.test(reason))
      throw new EnvironmentError(`${place}: no Redis answers there (${reason})`)
    if (/^(NOAUTH|WRONGPASS)/.test(reason))
      throw new UsageError(`${place}: the password is wrong or missing; expected redis://:PASSWORD@HOST`)
    if (/^(NOPERM|ERR|DENIED)/.test(reason)) throw new UsageError(`${place}: Redis refuses the connection: ${reason}`)
    throw new UsageError(`${place}: expected Redis or Valkey, but another kind of server answers`)
  }
}

/** Retries until Redis answers, because workers may start before it. @returns undefined if the signal aborts first */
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
export const makeBlockingConnectionOptions = (url: string) => ({
  connection: { url, maxRetriesPerRequest: null, retryStrategy: () => RECONNECT_MS },
  prefix: REDIS_KEY_PREFIX,
  skipVersionCheck: true,
})

/** Waits at most `ms` for `work`, so that a dead server cannot block the caller. Never rejects. */
export const waitAtMost = (work: Promise<unknown>, ms = 2000): Promise<unknown> =>
  Promise.race([succeeds(work), delay(ms, undefined, { ref: false })])

/** A Redis connection, with the signer that verifies its entries and a callback for rejected ones. */
export interface SignedConnection {
  readonly redis: Redis
  readonly signer: Signer
  readonly report: ReportBadEntry
}

/** On WRONGTYPE, deletes the key and retries once. Otherwise a value of the wrong type would block the key forever. */
const withRepair = <T>(redis: Redis, key: string, command: () => Promise<T>): Promise<T> =>
  command().catch(async (error: Error) => {
    if (!error.message.startsWith('WRONGTYPE')) throw error
    await redis.del(key)
    return command()
  })

/** A registry in Redis. An entry expires when its writer stops refreshing it. */
class Roster<Entry extends { readonly id: string }> {
  private readonly key: string

  constructor(
    private readonly channel: SignedConnection,
    private readonly kind: 'session' | 'worker',
    private readonly shape: z.ZodType,
  ) {
    this.key = `${REDIS_KEY_PREFIX}:${kind}s`
  }

  async publish(entry: Entry): Promise<void> {
    const { redis, signer } = this.channel
    const key = this.keyOf(entry.id)
    await redis.set(key, signer.seal(key, JSON.stringify(entry)), 'PX', ENTRY_TTL_MS)
    await withRepair(redis, this.key, () => redis.sadd(this.key, entry.id))
  }

  /** Leaves out bad entries, but does not remove them: they may belong to a project with another secret. */
  async list(): Promise<readonly Entry[]> {
    const { redis, report } = this.channel
    const ids = (await withRepair(redis, this.key, () => redis.smembers(this.key))).toSorted()
    const values = ids.length === 0 ? [] : await redis.mgetBuffer(ids.map((id) => this.keyOf(id)))
    const gone = ids.filter((_, nth) => values[nth] === null)
    if (gone.length > 0) await redis.srem(this.key, gone)
    return values.flatMap((sealed, nth) => {
      if (sealed === null) return []
      const entry = this.read(ids[nth]!, sealed)
      if (!(entry instanceof BadEntry)) return [entry]
      report(entry)
      return []
    })
  }

  /** Whether an entry with this id exists, regardless of its signature. */
  async has(id: string): Promise<boolean> {
    return (await this.channel.redis.exists(this.keyOf(id))) === 1
  }

  async remove(id: string): Promise<void> {
    await this.channel.redis.multi().del(this.keyOf(id)).srem(this.key, id).exec()
  }

  private read(id: string, sealed: Buffer): Entry | BadEntry {
    const content = this.channel.signer.unseal(this.keyOf(id), sealed)
    return content === undefined
      ? new BadEntry(this.kind, 'signature')
      : parseEntry<Entry>(this.kind, this.shape, content.toString())
  }

  private keyOf(id: string): string {
    return `${this.key}:${id}`
  }
}

export const openSessionRegistry = (channel: SignedConnection) => new Roster<Session>(channel, 'session', sessionSchema)
export const openWorkerRegistry = (channel: SignedConnection) =>
  new Roster<Heartbeat>(channel, 'worker', heartbeatSchema)

/** Removes the queues of a session with all their jobs. */
export const removeQueues = async (redis: Redis, session: string, backends: readonly BackendName[]) => {
  for (const backend of backends) {
    const queue = openQueue(redis, session, backend)
    await queue.obliterate({ force: true }).finally(() => queue.close())
  }
  await redis.hdel(QUEUES, session)
}

/** A hash from session id to backends. Unlike the session's entry, it does not expire when the command is killed. */
const QUEUES = `${REDIS_KEY_PREFIX}:queues`

/** Registers the queues of an announced session, and removes queues left behind by killed commands. */
export const registerQueues = async (channel: SignedConnection, { id, backends }: Pick<Session, 'id' | 'backends'>) => {
  const { redis } = channel
  await withRepair(redis, QUEUES, () => redis.hset(QUEUES, id, backends.join()))
  for (const [session, names] of Object.entries(await redis.hgetall(QUEUES))) {
    if (await openSessionRegistry(channel).has(session)) continue
    const known = backendNames.filter((name) => names.split(',').includes(name))
    // If BullMQ rejects the queue's name, delete the entry anyway, so that it does not stay forever.
    await removeQueues(redis, session, known).catch(() => redis.hdel(QUEUES, session))
  }
}

/** Opens a session's BullMQ queue for one backend. Closing the queue leaves the shared connection open. */
export const openQueue = (redis: Redis, session: string, backend: BackendName) =>
  new Queue<unknown>(formatQueueName(session, backend), {
    connection: redis,
    prefix: REDIS_KEY_PREFIX,
    skipVersionCheck: true,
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
 * Runs the server until its parent's pipe closes, so the server also stops if schism is killed. The password is sent
 * through that pipe, because any user can read a command line.
 */
const UNTIL_END_OF_INPUT = 'read -r secret; echo "requirepass $secret" | "$@" & read -r _; kill $!; wait'

export interface LocalRedis {
  readonly address: string
  stop(): Promise<void>
}

/** Starts a server on loopback that keeps nothing on disk. @throws EnvironmentError if none is installed */
export const startLocalRedis = async (password: string): Promise<LocalRedis> => {
  if (!hasSignals)
    throw new EnvironmentError(
      '--queue without an address cannot start Redis on Windows: start one, and give its address',
    )
  const server = findOnPath('redis-server') ?? findOnPath('valkey-server')
  if (server === undefined)
    throw new EnvironmentError(
      '--queue without an address needs redis-server or valkey-server: apt-get install redis-server, or brew install redis',
    )
  const port = await findFreePort()
  const options = ['--bind', '127.0.0.1', '--port', `${port}`, '--save', '', '--dir', tmpdir()]
  const argv = ['-c', UNTIL_END_OF_INPUT, 'sh', server, '-', ...options]
  // Redis gets its own process group, because results must still arrive after Ctrl-C.
  const child = execa('sh', argv, { ...processGroupOptions, reject: false, stdout: 'ignore' })
  child.stdin.write(`${password}\n`)
  const address = `redis://:${password}@127.0.0.1:${port}`
  const stop = async (): Promise<void> => {
    child.stdin.end()
    await child
  }
  for (let attempts = 300; attempts > 0; attempts--) {
    if (await succeeds(connect(address).then((redis) => redis.disconnect()))) return { address, stop }
    await delay(50)
  }
  await stop()
  throw new EnvironmentError(`${server} did not start on port ${port}`)
}
