/** Clients of the replicated locks. An acquire polls until the lock is granted or `ACQUIRE_TIMEOUT_MS` has passed. */
import { type Client, type ClientContext, DefiniteError, type LockCall } from '../../../harness/index.ts'
import { RetryingClient } from './client.ts'
import type { LockCommand } from './locks.ts'

/** The polling interval while a client waits for a lock, ms. */
const RETRY_MS = 100
/** How long a client waits for a lock, ms. */
const ACQUIRE_TIMEOUT_MS = 1000

export const openLock = async (context: ClientContext): Promise<Client<LockCall>> => {
  const client = new RetryingClient<LockCommand>(context)
  const { cluster } = context
  /** Lock → the number of the attempt that acquired it. */
  const held = new Map<string, number>()
  let attempts = 0

  const acquire = async (key: string, ttlMs: number, signal: AbortSignal): Promise<number> => {
    // A client that already holds the lock reuses the attempt number of that grant.
    const attempt = held.get(key) ?? ++attempts
    const until = cluster.uptimeMs() + ACQUIRE_TIMEOUT_MS
    while (cluster.uptimeMs() < until) {
      const { value } = await client.execute({ f: 'acquire', key, attempt, ttlMs }, signal)
      if (value !== null) {
        held.set(key, attempt)
        return value as number
      }
      await cluster.sleep(RETRY_MS)
    }
    held.delete(key)
    await client.execute({ f: 'release', key, attempt }, signal)
    throw new DefiniteError('another client holds the lock')
  }

  return {
    invoke: async (call, signal) => {
      const key = `lock/${call.key}`
      if (call.f === 'acquire') return { ...call.value, token: await acquire(key, call.value.ttlMs, signal) }
      const attempt = held.get(key)
      if (attempt === undefined) throw new DefiniteError('this client does not hold the lock')
      held.delete(key)
      await client.execute({ f: 'release', key, attempt }, signal)
      return null
    },
    close: () => client.close(),
  }
}
