/**
 * Leases. One node is the lock service, one is the storage, and the rest are servers. The server that holds the
 * leader's lease serves clients. Clients' locks are leases too.
 * Source: Gray and Cheriton, "Leases", 1989. Read `leader-lease.ts` first.
 */
import {
  type Body,
  type Claim,
  type Client,
  type ClientContext,
  DefiniteError,
  type LockCall,
} from '../../../harness/index.ts'
import { findLeaders, openLeader, openSet, requireSingleLeader } from '../shared/client.ts'
import { NO_TIMEOUT_MS, throwIfError } from '../shared/connection.ts'
import { defineReferenceSystem, namesWithRole, servers } from '../shared/system.ts'
import { leaseOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { LockService } from './lock-service.ts'
import { LEASE_MS } from './messages.ts'
import { Server } from './server.ts'
import { StorageNode } from './storage.ts'

/** Clients reach the lock service through their own server, and never retry. */
const openLock = async ({ cluster, node }: ClientContext): Promise<Client<LockCall>> => {
  const conversation = await cluster.messages!.open(node.name)
  const owner = cluster.messages!.name()
  const ask = async (body: Body, signal: AbortSignal): Promise<Body> =>
    throwIfError(await conversation.request(body, signal, NO_TIMEOUT_MS))
  /** The fencing token of each lock that this client holds. */
  const held = new Map<string, number>()
  return {
    invoke: async (call, signal) => {
      const lock = `lock/${call.key}`
      if (call.f === 'acquire') {
        const { ttlMs } = call.value
        const { token } = await ask({ type: 'acquire', lock, owner, ttlMs }, signal)
        held.set(lock, token as number)
        return { ...call.value, token: token as number }
      }
      const token = held.get(lock)
      if (token === undefined) throw new DefiniteError('this client does not hold the lock')
      await ask({ type: 'release', lock, token }, signal)
      held.delete(lock)
      return null
    },
    close: () => conversation.close(),
  }
}

/** The time allowed for recovery, ms: a failed leader's lease must expire, and clients must find the next leader. */
const PROGRESS_MS = 3000

const claims: Readonly<Record<'set' | 'lock' | 'leader', Claim>> = {
  set: {
    model: 'linearizable',
    says:
      '"the storage server [takes] an active role in checking tokens, ' +
      'and rejecting any writes on which the token has gone backwards" (Kleppmann 2016, ' +
      '"Making the lock safe with fencing")',
    progressMs: PROGRESS_MS,
  },
  lock: {
    model: 'linearizable',
    says: 'no other client holds a lock before its lease has expired, if the holder watches the time (Gray and Cheriton 1989, section 2)',
    progressMs: PROGRESS_MS,
  },
  leader: {
    model: 'eventual',
    says: 'a term has only one leader, and all servers learn who it is (Burrows 2006, section 2.4)',
    progressMs: PROGRESS_MS,
  },
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'leases, locks with fencing tokens, and leader election',
  sizes: { default: 5, allowed: [4, 5, 7] },
  options: { 'lease-ms': leaseOption(LEASE_MS, 100) },
  members: (nodes) => [
    { name: 'k1', role: 'keeper', serves: false },
    { name: 's1', role: 'storage', serves: false },
    ...servers(nodes - 2),
  ],
  program: (world, { bug, 'lease-ms': leaseMs }, { role }, peers) => {
    if (role === 'keeper') return new LockService(world, namesWithRole(peers, 'server'), bug, leaseMs)
    if (role === 'storage') return new StorageNode(world, bug)
    const [lockService] = namesWithRole(peers, 'keeper')
    const [storage] = namesWithRole(peers, 'storage')
    return new Server(world, { lockService: lockService!, storage: storage!, leaseMs })
  },
  ready: requireSingleLeader,
  primaries: findLeaders,
  clients: { lock: openLock, leader: openLeader, set: openSet },
  claims: () => claims,
})
