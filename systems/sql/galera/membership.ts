/**
 * How Galera adds and removes members. A node joins when it starts, and leaves when it stops. Only a node that is in
 * the primary component and has all the data can report the members.
 */
import type { MembershipProtocol } from '../../../harness/index.ts'
import type { Statement } from '../connection.ts'
import { ask } from '../mariadb/health.ts'

const LIMIT_MS = 900

const membersQuery: Statement = {
  name: 'members',
  text: `SELECT
    (SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'wsrep_cluster_status'),
    (SELECT group_concat(concat(node_name, '=', node_uuid)) FROM mysql.wsrep_cluster_members)`,
}

export const membership: MembershipProtocol = {
  view: async (via, _nodes, signal) => {
    const [status, members] = await ask(via, membersQuery, { limitMs: LIMIT_MS, signal })
    if (status !== 'Primary') throw new Error(`${via.name} is in a component that is ${status}`)
    const pairs = [...String(members ?? '').matchAll(/([^,=]+)=([^,]+)/g)].map(([, name, uuid]) => [name!, uuid!])
    const identities: Readonly<Record<string, string>> = Object.fromEntries(pairs)
    return { members: Object.keys(identities), identities }
  },
}
