/**
 * The clients of `--client etcd`, for any server with etcd's JSON gateway (3.4 and later). They reuse the clients of
 * the built-in etcd system. Each client talks to one member, and reads are linearizable.
 */
import type { OpenTarget, Protocol, ReadWriteCall, Target } from '../../harness/index.ts'
import { openRegister, openSet } from '../etcd/clients.ts'
import { type RangeReply, type StatusReply, toBase64 } from '../etcd/gateway.ts'
import { isSelfReportedLeader, queryMember, wallTime } from '../etcd/health.ts'
import { openListAppend } from '../etcd/list-append.ts'

const ASK_MS = 500
const REMOVE_MS = 10_000

const withLinearizableReads = (target: Target): Target => ({
  ...target,
  options: { reads: 'linearizable' },
})

const register = (target: Target) => openRegister(withLinearizableReads(target))

export default {
  summary: 'etcd 3.4 and later by its JSON gateway: range, put, transactions',
  port: 2379,
  clients: {
    register,
    'read-write': register as OpenTarget<ReadWriteCall>,
    set: (target) => openSet(withLinearizableReads(target)),
    'list-append': (target) => openListAppend(withLinearizableReads(target)),
  },
  removeData: async ({ node, namespace }) => {
    // The range covers the whole prefix, because `0` follows `/` in ASCII.
    const range = { key: toBase64(`${namespace}/`), range_end: toBase64(`${namespace}0`) }
    await queryMember(node, { limitMs: REMOVE_MS }, (gateway, limit) =>
      gateway.call('/v3/kv/deleterange', range, limit),
    )
  },
  ready: async ({ node }, signal) => {
    await queryMember(node, { limitMs: ASK_MS, signal }, (gateway, limit) =>
      gateway.call<RangeReply>('/v3/kv/range', { key: toBase64('ready') }, limit),
    )
  },
  isPrimary: ({ node }, signal) =>
    queryMember(node, { limitMs: ASK_MS, signal }, async (gateway, limit) =>
      isSelfReportedLeader(await gateway.call<StatusReply>('/v3/maintenance/status', {}, limit)),
    ),
  wallTime: ({ node, cluster }, signal) => wallTime(node, cluster, signal),
} satisfies Protocol
