/**
 * Readiness and leader checks for Consul. It is ready when all servers report the same leader, know each other, and
 * answer a consistent read. During a partition, two servers may both claim to be the leader.
 */
import type { Cluster, System } from '../../harness/index.ts'
import { createNodeQuery, findPrimaries } from '../shared/health.ts'
import { readHttpDate } from '../shared/http.ts'
import { API_PORT, ConsulApi } from './api.ts'

const READY_LIMIT_MS = 500
const STATUS_LIMIT_MS = 300

/** The response of /v1/agent/self. */
interface AgentSelfReply {
  readonly Stats: {
    readonly consul: { readonly leader: string; readonly leader_addr: string }
    readonly raft: { readonly num_peers: string }
  }
}

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const leaders = await Promise.all(
    nodes.map((node) =>
      queryServer(node, { limitMs: READY_LIMIT_MS, signal }, async (api, limit) => {
        const { Stats } = await api.ask<AgentSelfReply>('/v1/agent/self', limit)
        const reason = findUnreadyReason(Stats, nodes.length)
        if (reason !== undefined) throw new Error(reason)
        await api.read('ready?', limit)
        return Stats.consul.leader_addr
      }),
    ),
  )
  const other = leaders.findIndex((leader) => leader !== leaders[0])
  if (other !== -1) throw new Error(`${nodes[0]!.name} and ${nodes[other]!.name} name different leaders`)
}

export const primaries = ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> =>
  findPrimaries(nodes, (node) =>
    queryServer(node, { limitMs: STATUS_LIMIT_MS, signal }, async (api, limit) => {
      const { Stats } = await api.ask<AgentSelfReply>('/v1/agent/self', limit)
      return Stats.consul.leader === 'true'
    }),
  )

export const wallTime: NonNullable<System['wallTime']> = (node, _, signal) =>
  readHttpDate(node.endpoint(API_PORT), '/v1/agent/self', signal)

/** Returns the reason why a server is not ready, or undefined if it is ready. */
export const findUnreadyReason = ({ consul, raft }: AgentSelfReply['Stats'], expected: number): string | undefined => {
  if (consul.leader_addr === '') return 'knows no leader'
  const others = Number(raft.num_peers)
  return others === expected - 1 ? undefined : `knows ${others} of ${expected - 1} other servers`
}

/** Queries one server on a new connection. @throws errors prefixed with the server's name */
const queryServer = createNodeQuery((node) => new ConsulApi(node))
