/** What an operator does to a running etcd. */
import type { ClusterNode, System } from '../../harness/index.ts'
import type { MembersReply, StatusReply } from './gateway.ts'
import { queryMember } from './health.ts'

const LIMIT_MS = 4000

type Status = StatusReply & { readonly header: { readonly revision?: string } }

const call = <Reply>(node: ClusterNode, path: string, request: object, signal: AbortSignal): Promise<Reply> =>
  queryMember(node, { limitMs: LIMIT_MS, signal }, (gateway, limit) => gateway.call<Reply>(path, request, limit))

export const commands: NonNullable<System['commands']> = {
  async compact(node, _, signal) {
    const { revision } = (await call<Status>(node, '/v3/maintenance/status', {}, signal)).header
    await call(node, '/v3/kv/compaction', { revision, physical: true }, signal)
    return `up to revision ${revision}`
  },
  async defragment(node, _, signal) {
    await call(node, '/v3/maintenance/defragment', {}, signal)
  },
  /** Only the leader accepts this. It hands over to the member after it in the list. */
  async 'move-leader'(node, _, signal) {
    const { members } = await call<MembersReply>(node, '/v3/cluster/member/list', {}, signal)
    const next = members[(members.findIndex(({ name }) => name === node.name) + 1) % members.length]!
    await call(node, '/v3/maintenance/transfer-leadership', { targetID: next.ID }, signal)
    return `${next.name} leads`
  },
}
