/**
 * How etcd adds and removes members. A new member starts with the list of all members, and is known only by its address
 * until it has started. A removed member stops by itself when it learns of its removal.
 */
import type { ClusterNode, MemberList, MembershipProtocol } from '../../harness/index.ts'
import { formatInitialCluster, peerUrl } from '../shared/etcd-member.ts'
import type { EtcdMember, MembersReply } from './gateway.ts'
import { queryMember } from './health.ts'
import { JOINING_CLUSTER_FILE } from './nodes.ts'

const LIMIT_MS = 900

export const membership: MembershipProtocol = {
  view: async (via, nodes, signal) => toMemberList(await listed(via, signal), nodes),
  async add(via, node, signal) {
    const request = { peerURLs: [peerUrl(node)] }
    await queryMember(via, { limitMs: LIMIT_MS, signal }, (gateway, limit) =>
      gateway.call('/v3/cluster/member/add', request, limit),
    )
  },
  async remove(via, node, signal) {
    const member = (await listed(via, signal)).find((candidate) => isOnNode(candidate, node))
    if (member === undefined) return
    await queryMember(via, { limitMs: LIMIT_MS, signal }, (gateway, limit) =>
      gateway.call('/v3/cluster/member/remove', { ID: member.ID }, limit),
    )
  },
  async joining(via, node, nodes, signal) {
    const { members, pending } = toMemberList(await listed(via, signal), nodes)
    const known = [...members, ...pending, node.name]
    return {
      [JOINING_CLUSTER_FILE]: formatInitialCluster(nodes.filter(({ name }) => known.includes(name))),
    }
  },
}

const listed = (via: ClusterNode, signal: AbortSignal): Promise<readonly EtcdMember[]> =>
  queryMember(via, { limitMs: LIMIT_MS, signal }, async (gateway, limit) => {
    const reply = await gateway.call<MembersReply>('/v3/cluster/member/list', {}, limit)
    return reply.members
  })

/**
 * Whether a member runs on a node. It compares addresses, because a fault may copy a member's data and name to another
 * node.
 */
const isOnNode = ({ peerURLs = [] }: EtcdMember, node: Pick<ClusterNode, 'address'>): boolean =>
  peerURLs.includes(peerUrl(node))

/** Maps etcd's members to node names. Members that have not started yet are pending. */
export const toMemberList = (
  listed: readonly EtcdMember[],
  nodes: readonly Pick<ClusterNode, 'name' | 'address'>[],
): MemberList => {
  const known = nodes.flatMap((node) => {
    const member = listed.find((candidate) => isOnNode(candidate, node))
    return member === undefined ? [] : [{ name: node.name, member }]
  })
  const hasStarted = ({ member }: { member: EtcdMember }): boolean => Boolean(member.name)
  return {
    members: known.filter(hasStarted).map(({ name }) => name),
    pending: known.filter((entry) => !hasStarted(entry)).map(({ name }) => name),
    identities: Object.fromEntries(known.map(({ name, member }) => [name, member.ID])),
  }
}
