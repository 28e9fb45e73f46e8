/**
 * Consul's locks. A session holds a key's lock until it releases the lock or ends. Sessions have no health checks, so
 * only the lease can expire them: a health check would end a session as soon as the client's server is partitioned
 * away.
 */
import { type Client, type ClientContext, DefiniteError, type LockCall } from '../../harness/index.ts'
import { createClient, readBeforeWrite } from '../shared/clients.ts'
import { ConsulApi } from './api.ts'
import { classifyError } from './errors.ts'

export const openLock = async ({ node, options }: ClientContext): Promise<Client<LockCall>> => {
  const api = new ConsulApi(node, options)
  /** Maps each locked key to the session that holds the lock. */
  const held = new Map<unknown, string>()
  const perform = async (call: LockCall, signal: AbortSignal): Promise<LockCall['value']> => {
    const key = `lock/${call.key}`
    if (call.f === 'acquire') {
      const { session, token } = await acquire(api, key, call.value.ttlMs, signal)
      held.set(call.key, session)
      return { ...call.value, token }
    }
    const session = held.get(call.key)
    if (session === undefined) throw new DefiniteError('this client does not hold it')
    held.delete(call.key)
    const released = await api.put<boolean>(`/v1/kv/${key}?release=${session}`, undefined, signal)
    await destroySession(api, session, signal)
    if (!released) throw new DefiniteError('the lease had expired')
    return null
  }
  return createClient(api, perform, classifyError)
}

/** Creates a session and takes the lock with it. @throws DefiniteError if the client certainly did not get the lock */
const acquire = async (
  api: ConsulApi,
  key: string,
  ttlMs: number,
  signal: AbortSignal,
): Promise<{ readonly session: string; readonly token: number }> => {
  const terms = { TTL: `${ttlMs}ms`, LockDelay: '0s', Checks: [] }
  const created = api.put<{ readonly ID: string }>('/v1/session/create', terms, signal)
  const { ID: session } = await readBeforeWrite(created)
  try {
    const [entry] = await api.transact([{ Verb: 'lock', Key: key, Session: session }], signal)
    return { session, token: entry!.LockIndex }
  } catch (error) {
    // The acquire may still be in flight. Destroying the session ensures that it cannot succeed later.
    await destroySession(api, session, signal)
    throw error instanceof DefiniteError ? error : new DefiniteError(String(error))
  }
}

const destroySession = (api: ConsulApi, session: string, signal: AbortSignal): Promise<unknown> =>
  api.put(`/v1/session/destroy/${session}`, undefined, signal)
