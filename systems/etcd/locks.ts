/**
 * etcd's locks, and a set that they protect. A lock is a key with a lease. It does not guarantee mutual exclusion
 * ("Notes on the usage of lock and lease", etcd 3.4, learning/why): a slow holder may continue after its lease has
 * expired. Writes are safe if they carry a fencing token: the revision at which the lock's key was created.
 */

import { setTimeout } from 'node:timers/promises'
import {
  type Client,
  type ClientContext,
  DefiniteError,
  fullMessageOf,
  type LockCall,
  type SetCall,
} from '../../harness/index.ts'
import { parseJson } from '../shared/clients.ts'
import { classifyError } from './errors.ts'
import { EtcdGateway, fromBase64, type RangeReply, type TxnReply, toBase64 } from './gateway.ts'
import type { etcdOptions } from './options.ts'

/** The shortest lease that etcd grants with default settings, ms. */
const TTL_MS = 2000
const KEY = toBase64('locked-set')

/**
 * Opens a client of a set that is stored in one key. To add an element, it reads, extends and rewrites the value while
 * it holds a lock. With `set=locked` the lock is the only protection, as in Jepsen's lock-set (etcd 3.4.3, 2020). With
 * `set=fenced`, etcd rejects the write if the client has lost the lock.
 */
export const openLockedSet = async (context: ClientContext<typeof etcdOptions>): Promise<Client<SetCall>> => {
  const gateway = new EtcdGateway(context.node)
  // Renewals use a second connection, so that they do not queue behind the client's requests.
  const renewals = new EtcdGateway(context.node)
  const thinkMs = context.options['think-ms']
  const isFenced = context.options.set === 'fenced'
  return {
    invoke: async (call, signal) => {
      if (call.f === 'read') return readElements(gateway, signal)
      const lock = await acquire(gateway, 'set', TTL_MS, signal).catch((error: unknown) => {
        throw new DefiniteError(fullMessageOf(error))
      })
      const renewing = new AbortController()
      const renewed = renew(renewals, lock, AbortSignal.any([signal, renewing.signal]))
      try {
        const before = await readElements(gateway, signal)
        // Simulates an application that works between its read and its write.
        await setTimeout(thinkMs, undefined, { signal })
        const request = {
          compare: isFenced ? [buildFencingGuard(lock)] : [],
          success: [{ requestPut: { key: KEY, value: toBase64(JSON.stringify([...before, call.value])) } }],
        }
        const { succeeded } = await gateway.call<TxnReply>('/v3/kv/txn', request, signal)
        if (succeeded !== true) throw new DefiniteError('the lock was gone before the write')
      } catch (error) {
        throw classifyError(error)
      } finally {
        renewing.abort()
        await renewed
      }
      // The write has succeeded, so ignore a failure to release the lock.
      await release(gateway, lock, signal).catch(() => {})
      return call.value
    },
    close: async () => {
      await Promise.all([gateway.close(), renewals.close()])
    },
  }
}

/** Keeps a lease alive until aborted. */
const renew = async (gateway: EtcdGateway, { lease }: HeldLock, signal: AbortSignal): Promise<void> => {
  while (!signal.aborted) {
    await setTimeout(TTL_MS / 3, undefined, { signal }).catch(() => {})
    if (!signal.aborted) await gateway.call('/v3/lease/keepalive', { ID: lease }, signal).catch(() => {})
  }
}

const readElements = async (gateway: EtcdGateway, signal: AbortSignal): Promise<readonly number[]> => {
  const { kvs } = await gateway.call<RangeReply>('/v3/kv/range', { key: KEY }, signal)
  const value = kvs?.[0]?.value
  return value === undefined ? [] : (parseJson(fromBase64(value)) as number[])
}

/** A transaction guard that succeeds only while the lock is still held. */
const buildFencingGuard = ({ key, token }: HeldLock) => ({
  key,
  target: 'CREATE',
  result: 'EQUAL',
  create_revision: String(token),
})

/** How long a client waits for a contended lock, ms. */
const WAIT_MS = 1000

interface HeldLock {
  /** Encoded in base64. */
  readonly key: string
  readonly lease: string
  /** The fencing token: the revision at which the key was created. */
  readonly token: number
}

export const openLock = async (context: ClientContext): Promise<Client<LockCall>> => {
  const gateway = new EtcdGateway(context.node)
  const held = new Map<unknown, HeldLock>()
  return {
    invoke: async (call, signal) => {
      if (call.f === 'acquire') {
        const lock = await acquire(gateway, `lock/${call.key}`, call.value.ttlMs, signal)
        held.set(call.key, lock)
        return { ...call.value, token: lock.token }
      }
      const lock = held.get(call.key)
      if (lock === undefined) throw new DefiniteError('this client does not hold it')
      held.delete(call.key)
      await release(gateway, lock, signal)
      return null
    },
    close: () => gateway.close(),
  }
}

/**
 * Waits for a lock. @throws DefiniteError if the client certainly did not get the lock, or another error if the outcome
 * is unknown
 */
const acquire = async (gateway: EtcdGateway, name: string, ttlMs: number, signal: AbortSignal): Promise<HeldLock> => {
  const seconds = String(Math.ceil(ttlMs / 1000))
  const { ID: lease } = await gateway
    .call<{ readonly ID: string }>('/v3/lease/grant', { TTL: seconds }, signal)
    .catch((error: unknown) => {
      throw new DefiniteError(`no lease: ${fullMessageOf(error)}`)
    })
  const waited = AbortSignal.timeout(WAIT_MS)
  try {
    const request = { name: toBase64(name), lease }
    const either = AbortSignal.any([signal, waited])
    const { key } = await gateway.call<{ readonly key: string }>('/v3/lock/lock', request, either)
    const { kvs } = await gateway.call<RangeReply>('/v3/kv/range', { key }, either)
    const revision = kvs?.[0]?.create_revision
    if (revision === undefined) throw new DefiniteError('the lease was over before it was known')
    return { key, lease, token: Number(revision) }
  } catch (error) {
    if (error instanceof DefiniteError) throw error
    // The lock request may still be in flight. Revoking the lease ensures that it cannot succeed later.
    await revoke(gateway, lease, signal)
    throw new DefiniteError(waited.aborted ? 'somebody else holds it' : String(classifyError(error)))
  }
}

const release = async (gateway: EtcdGateway, { key, lease }: HeldLock, signal: AbortSignal): Promise<void> => {
  await gateway.call('/v3/lock/unlock', { key }, signal)
  await revoke(gateway, lease, signal)
}

const revoke = (gateway: EtcdGateway, lease: string, signal: AbortSignal): Promise<unknown> =>
  gateway.call('/v3/lease/revoke', { ID: lease }, signal)
