/**
 * How Galera adds and removes members. A node joins when it starts, and leaves when it stops. Galera lists a node as a
 * member before the node has all the data. So schism tracks joining nodes in the table `joiners`, and each node deletes
 * its row once it is ready. Only nodes in the primary component can report the members.
 */
import type { ClusterNode, MemberList, MembershipProtocol } from '../../../harness/index.ts'
import type { TimeoutOptions } from '../../shared/health.ts'
import type { Statement } from '../connection.ts'
import { ask } from '../mariadb/health.ts'

const LIMIT_MS = 900

export const createJoinersTable = 'CREATE TABLE joiners (name varchar(64) PRIMARY KEY)'

const membersQuery: Statement = {
  name: 'members',
  text: `SELECT
    (SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'wsrep_cluster_status'),
    (SELECT group_concat(concat(node_name, '=', node_uuid)) FROM mysql.wsrep_cluster_members),
    (SELECT group_concat(name) FROM joiners)`,
}

export const membership: MembershipProtocol = {
  view: async (via, _nodes, signal) => {
    const [status, members, joiners] = await ask(via, membersQuery, limits(signal))
    if (status !== 'Primary') throw new Error(`${via.name} is in a component that is ${status}`)
    return parseMemberList(String(members ?? ''), String(joiners ?? ''))
  },
  add: async (via, { name }, signal) => {
    await execute(via, `INSERT IGNORE INTO joiners VALUES ('${name}')`, signal)
  },
  remove: async (via, node, signal) => {
    await execute(via, `DELETE FROM joiners WHERE name = '${node.name}'`, signal)
    await execute(node, 'SHUTDOWN', signal)
  },
  joining: () => Promise.resolve({}),
}

/** Parses `name=uuid,…` and `name,…`. A node that is still joining is pending, even if Galera already lists it. */
export const parseMemberList = (members: string, joiners: string): MemberList => {
  const identities = Object.fromEntries(
    members.split(',').flatMap((member) => {
      const [name, identity] = member.split('=')
      return name && identity ? [[name, identity]] : []
    }),
  )
  const pending = joiners.split(',').filter((name) => name !== '')
  return {
    members: Object.keys(identities).filter((name) => !pending.includes(name)),
    pending,
    identities,
  }
}

const execute = async (node: ClusterNode, text: string, signal: AbortSignal): Promise<void> => {
  await ask(node, { name: 'change', text }, limits(signal))
}

const limits = (signal: AbortSignal): TimeoutOptions => ({ limitMs: LIMIT_MS, signal })
