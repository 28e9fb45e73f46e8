/**
 * The clients of `--client etcd`, for any server with etcd's JSON gateway (3.4 and later). They reuse the clients of the
 * built-in etcd system. Each client talks to one member, and reads are linearizable.
 */
import type { OpenTarget, Protocol, ReadWriteCall, Target } from '../../harness/index.ts'
import { openRegister, openSet } from '../etcd/clients.ts'
import { encode, type RangeReply, type StatusReply } from '../etcd/gateway.ts'
import { ask, claimsLeadership, wallTime } from '../etcd/health.ts'
import { openListAppend } from '../etcd/list-append.ts'

const ASK_MS = 500
const REMOVE_MS = 10_000

const strict = (target: Target): Target => ({ ...target, options: { reads: 'linearizable' } })

const register = (target: Target) => openRegister(strict(target))

export default {
  summary: 'etcd 3.4 and later by its JSON gateway: range, put, transactions',
  port: 2379,
  clients: {
    register,
    'read-write': register as OpenTarget<ReadWriteCall>,
    set: (target) => openSet(strict(target)),
    'list-append': (target) => openListAppend(strict(target)),
  },
  removeData: async ({ node, namespace }) => {
    // The range covers the whole prefix, because `0` follows `/` in ASCII.
    const range = { key: encode(`${namespace}/`), range_end: encode(`${namespace}0`) }
    await ask(node, { limitMs: REMOVE_MS }, (gateway, limit) =>
      gateway.call('/v3/kv/deleterange', range, limit),
    )
  },
  ready: async ({ node }, signal) => {
    await ask(node, { limitMs: ASK_MS, signal }, (gateway, limit) =>
      gateway.call<RangeReply>('/v3/kv/range', { key: encode('ready') }, limit),
    )
  },
  isPrimary: ({ node }, signal) =>
    ask(node, { limitMs: ASK_MS, signal }, async (gateway, limit) =>
      claimsLeadership(await gateway.call<StatusReply>('/v3/maintenance/status', {}, limit)),
    ),
  wallTime: ({ node, cluster }, signal) => wallTime(node, cluster, signal),
} satisfies Protocol
