/**
 * Readiness and leader checks for etcd. It is ready when all members report the same leader, know every member's client
 * address, and answer a linearizable read. During a partition, two members may both claim to be the leader.
 */
import type { Cluster, ClusterNode, System } from '../../harness/index.ts'
import { CLIENT_PORT } from '../shared/etcd-member.ts'
import { findPrimaries, type Limits, withConnection, withName } from '../shared/health.ts'
import { readHttpDate } from '../shared/http.ts'
import { encode, Gateway, type MembersReply, type RangeReply, type StatusReply } from './gateway.ts'

const READY_LIMIT_MS = 500
const STATUS_LIMIT_MS = 300

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const leaders = await Promise.all(nodes.map((node) => checkMember(node, nodes.length, signal)))
  const other = leaders.findIndex((leader) => leader !== leaders[0])
  if (other !== -1)
    throw new Error(`${nodes[0]!.name} and ${nodes[other]!.name} name different leaders`)
}

export const primaries = ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> =>
  findPrimaries(nodes, async (node) =>
    claimsLeadership(await ask(node, { limitMs: STATUS_LIMIT_MS, signal }, status)),
  )

export const wallTime: NonNullable<System['wallTime']> = (node, _, signal) =>
  readHttpDate(node.endpoint(CLIENT_PORT), '/version', signal)

/** Whether a member reports itself as the leader. */
export const claimsLeadership = ({ leader, header }: StatusReply): boolean =>
  leader !== undefined && leader === header.member_id

/** Returns the reason why a member is not ready, or undefined if it is ready. */
export const unready = (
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
  ask(node, { limitMs: READY_LIMIT_MS, signal }, async (gateway, limit) => {
    const reply = await status(gateway, limit)
    const list = await gateway.call<MembersReply>('/v3/cluster/member/list', {}, limit)
    const reason = unready(reply, list, expected)
    if (reason !== undefined) throw new Error(reason)
    await gateway.call<RangeReply>('/v3/kv/range', { key: encode('ready') }, limit)
    return reply.leader!
  })

const status = (gateway: Gateway, limit: AbortSignal): Promise<StatusReply> =>
  gateway.call('/v3/maintenance/status', {}, limit)

/** Queries one member on a new connection. Errors are prefixed with the member's name. */
export const ask = <T>(
  node: ClusterNode,
  limits: Limits,
  question: (gateway: Gateway, signal: AbortSignal) => Promise<T>,
): Promise<T> =>
  withName(
    node,
    withConnection(() => new Gateway(node), limits, question),
  )
