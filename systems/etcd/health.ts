/**
 * Readiness and leader checks for etcd. It is ready when all members report the same leader, know every member's client
 * address, and answer a linearizable read. During a partition, two members may both claim to be the leader.
 */
import type { Cluster, ClusterNode, System } from '../../harness/index.ts'
import { CLIENT_PORT } from '../shared/etcd-member.ts'
import { createNodeQuery, findPrimaries } from '../shared/health.ts'
import { readHttpDate } from '../shared/http.ts'
import { EtcdGateway, type MembersReply, type RangeReply, type StatusReply, toBase64 } from './gateway.ts'

const READY_LIMIT_MS = 500
const STATUS_LIMIT_MS = 300

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const leaders = await Promise.all(nodes.map((node) => checkMember(node, nodes.length, signal)))
  const other = leaders.findIndex((leader) => leader !== leaders[0])
  if (other !== -1) throw new Error(`${nodes[0]!.name} and ${nodes[other]!.name} name different leaders`)
}

export const primaries = ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> =>
  findPrimaries(nodes, async (node) =>
    isSelfReportedLeader(await queryMember(node, { limitMs: STATUS_LIMIT_MS, signal }, status)),
  )

export const wallTime: NonNullable<System['wallTime']> = (node, _, signal) =>
  readHttpDate(node.endpoint(CLIENT_PORT), '/version', signal)

/** Whether a member reports itself as the leader. */
export const isSelfReportedLeader = ({ leader, header }: StatusReply): boolean =>
  leader !== undefined && leader === header.member_id

/** Returns the reason why a member is not ready, or undefined if it is ready. */
export const findUnreadyReason = (
  { leader, errors = [] }: StatusReply,
  { members }: MembersReply,
  expected: number,
): string | undefined => {
  if (leader === undefined || leader === '0') return 'knows no leader'
  if (errors.length > 0) return errors.join(', ')
  // A member publishes its client URLs as the last step of its startup, so count the members that have them.
  const published = members.filter(({ clientURLs = [] }) => clientURLs.length > 0).length
  return published === expected ? undefined : `knows ${published} of ${expected} members`
}

/** Returns the ID of the leader that a member reports. @throws when the member is not ready */
const checkMember = (node: ClusterNode, expected: number, signal: AbortSignal): Promise<string> =>
  queryMember(node, { limitMs: READY_LIMIT_MS, signal }, async (gateway, limit) => {
    const reply = await status(gateway, limit)
    const list = await gateway.call<MembersReply>('/v3/cluster/member/list', {}, limit)
    const reason = findUnreadyReason(reply, list, expected)
    if (reason !== undefined) throw new Error(reason)
    await gateway.call<RangeReply>('/v3/kv/range', { key: toBase64('ready') }, limit)
    return reply.leader!
  })

const status = (gateway: EtcdGateway, limit: AbortSignal): Promise<StatusReply> =>
  gateway.call('/v3/maintenance/status', {}, limit)

/** Queries one member on a new connection. Errors are prefixed with the member's name. */
export const queryMember = createNodeQuery((node) => new EtcdGateway(node))
