/**
 * Register and set clients for Redis. A register is a string, and a set is a Redis set. Compare-and-set is a Lua
 * script, which Redis executes atomically. The script is declared as a write, so a replica rejects it instead of
 * comparing stale data.
 */

import { type Call, type Client, DefiniteError, type RegisterCall, type SetCall } from '../../../harness/index.ts'
import { adaptRegisters, adaptSet, type PerformCall, parseInteger, parseIntegerOrNull } from '../../shared/clients.ts'
import type { StrictCluster } from '../redis-cluster/connection.ts'
import { openPrimary, openReplica, type ServerConnection } from './connection.ts'
import { classifyError } from './errors.ts'
import type { RedisClientContext } from './options.ts'

export const openRegister = async (context: RedisClientContext): Promise<Client<RegisterCall>> =>
  createRegisterClient(await openSession(context))

export const openSet = async (context: RedisClientContext): Promise<Client<SetCall>> =>
  createSetClient(await openSession(context))

const COMPARE_AND_SET = `#!lua
local saw = redis.call('GET', KEYS[1])
if saw == ARGV[1] then
  redis.call('SET', KEYS[1], ARGV[2])
  return {1, saw}
end
return {0, saw}`

/** Creates a register client on a session's connections. */
export const createRegisterClient = (session: RedisSession): Client<RegisterCall> => {
  const keyOf = (key: string): string => `register:${key}`
  const registers = adaptRegisters({
    read: (key) => handleReply(session.reader.get(keyOf(key)), parseIntegerOrNull),
    write: (key, value) => handleReply(session.primary.set(keyOf(key), String(value)), () => session.replicated(value)),
    compareAndSet: (key, from, to) => {
      const script = [COMPARE_AND_SET, 1, keyOf(key), String(from), String(to)] as const
      return handleReply(session.primary.eval(...script), (answer) => {
        const [swapped, text] = answer as [number, string | null]
        const saw = parseIntegerOrNull(text)
        return swapped === 1 ? session.replicated(saw) : saw
      })
    },
  })
  return session.client(registers)
}

/** Creates a set client on a session's connections. @param keys the Redis keys across which the elements are spread */
export const createSetClient = (session: RedisSession, keys: readonly string[] = ['set']): Client<SetCall> => {
  const membersOf = (key: string): Promise<readonly number[]> =>
    handleReply(session.reader.smembers(key), (members) => members.map(parseInteger))
  const elements = adaptSet({
    read: async () => (await Promise.all(keys.map(membersOf))).flat(),
    add: (element) =>
      handleReply(session.primary.sadd(keys[element % keys.length]!, String(element)), () =>
        session.replicated(element),
      ),
  })
  return session.client(elements)
}

/** Awaits a command and passes its reply to `read`. @throws DefiniteError if the command certainly was not executed */
export const handleReply = <R, T>(command: Promise<R>, read: (reply: R) => T | Promise<T>): Promise<T> =>
  command.then(read, (error: unknown) => {
    throw classifyError(error)
  })

export const openSession = async ({ cluster, node, options }: RedisClientContext): Promise<RedisSession> => {
  const primary = await openPrimary(cluster, node)
  if (options.reads !== 'replica') return new RedisSession(primary, primary, Number(options.wait))
  try {
    return new RedisSession(primary, await openReplica(cluster, node), Number(options.wait))
  } catch (error) {
    primary.disconnect()
    throw error
  }
}

/** How long to wait for the acknowledgements of replicas, ms. */
const WAIT_LIMIT_MS = 500

/** A connection to a single Redis server or to a Redis Cluster. */
export type RedisConnection = ServerConnection | StrictCluster

/** A client's connections for writing and for reading. */
export class RedisSession {
  /** The signal that already has an abort listener. Usually all operations of a client share one signal. */
  private signal: AbortSignal | undefined
  private readonly onAbort = (): void => this.close()
  /** The connection that the current call uses. */
  private used: RedisConnection | undefined

  constructor(
    private readonly writes: RedisConnection,
    private readonly reads: RedisConnection,
    private readonly wait: number,
  ) {}

  /** The connection for writes. @throws DefiniteError if it is not connected */
  get primary(): RedisConnection {
    this.used = requireConnected(this.writes)
    return this.used
  }

  /** The connection for reads. @throws DefiniteError if it is not connected */
  get reader(): RedisConnection {
    this.used = requireConnected(this.reads)
    return this.used
  }

  /**
   * Creates a client on these connections. A timeout closes them, so that a later operation cannot receive a late
   * response. It avoids async functions for speed: each one around a command costs about 5% of the operation's time.
   */
  client<C extends Call>(perform: PerformCall<C>): Client<C> {
    return {
      invoke: (call, signal) => {
        this.used = undefined
        if ('beginCall' in this.writes) this.writes.beginCall()
        try {
          if (signal !== this.signal || signal.aborted) this.listen(signal)
          return perform(call, signal)
        } catch (error) {
          return Promise.reject(error)
        }
      },
      close: async () => this.close(),
      servedBy: () => this.used?.servedBy,
    }
  }

  private listen(signal: AbortSignal): void {
    if (signal.aborted) throw new DefiniteError('aborted before anything was sent')
    this.stopListening()
    this.signal = signal
    signal.addEventListener('abort', this.onAbort)
  }

  /** The signal may outlive this session, and would keep it in memory. */
  private stopListening(): void {
    this.signal?.removeEventListener('abort', this.onAbort)
    this.signal = undefined
  }

  /** Returns `value` once `wait` replicas have acknowledged the write. @throws an indefinite error if too few do */
  replicated<T>(value: T): T | Promise<T> {
    return this.wait === 0 ? value : this.acknowledged().then(() => value)
  }

  private async acknowledged(): Promise<void> {
    const replicas = await this.writes.wait(this.wait, WAIT_LIMIT_MS).catch((error: unknown) => {
      // The write was executed, so no error of WAIT is definite, not even READONLY.
      throw new Error(`WAIT: ${error}`)
    })
    if (replicas < this.wait)
      throw new Error(`${replicas} of ${this.wait} replicas acknowledged in ${WAIT_LIMIT_MS} ms`)
  }

  close(): void {
    this.stopListening()
    this.writes.disconnect()
    this.reads.disconnect()
  }
}

/**
 * Checks the connection before sending a command. Afterwards, an error would not show whether the command had been
 * sent.
 */
const requireConnected = (redis: RedisConnection): RedisConnection => {
  if (redis.status !== 'ready') throw new DefiniteError(`not connected (${redis.status})`)
  return redis
}
