/**
 * Finds the state of the group, and repairs it as an administrator would. MySQL never starts a group by itself, and a
 * group that has lost its majority stays blocked. So the readiness check starts a new group at a node that has all
 * transactions, like `dba.rebootClusterFromCompleteOutage()` of MySQL Shell, and makes the other nodes join.
 */
import { setTimeout } from 'node:timers/promises'
import type { Cluster, ClusterNode } from '../../../harness/index.ts'
import { createNodeQuery, findPrimaries } from '../../shared/health.ts'
import type { Row, Connection as SqlConnection } from '../connection.ts'
import { READY_LIMIT_MS } from '../health.ts'
import { Connection } from '../mariadb/connection.ts'
import { ADMIN } from './nodes.ts'

const PRIMARY_LIMIT_MS = 700
const POLL_MS = 100
/** Joining and leaving wait for a new view of the group, for up to a minute. */
const CHANGE_LIMIT_MS = 90_000

const MEMBERS = `SELECT member_state, member_role, member_id = @@server_uuid FROM performance_schema.replication_group_members`

/** A node's own view. */
export interface Status {
  readonly state: string
  readonly isPrimary: boolean
  /** Whether it is in a group, and reaches a majority of it. */
  readonly hasMajority: boolean
}

export const parseStatus = (members: readonly Row[]): Status => {
  const [state = 'OFFLINE', role] = members.find(([, , isSelf]) => Number(isSelf) === 1) ?? []
  const reachable = members.filter(([one]) => one !== 'UNREACHABLE').length
  return {
    state: String(state),
    isPrimary: state === 'ONLINE' && role === 'PRIMARY',
    hasMajority: (state === 'ONLINE' || state === 'RECOVERING') && 2 * reachable > members.length,
  }
}

export const readStatus = async (connection: SqlConnection): Promise<Status> =>
  parseStatus(await connection.run({ name: 'members', text: MEMBERS }))

/** Runs statements as the administrator, and returns the rows of the last one. */
const administer = (
  node: ClusterNode,
  statements: readonly string[],
  limitMs: number,
  signal: AbortSignal,
): Promise<readonly Row[]> =>
  queryAsAdmin(node, { limitMs, signal }, async (connection) => {
    let rows: readonly Row[] = []
    for (const text of statements) rows = await connection.run({ name: '', text })
    return rows
  })

const queryAsAdmin = createNodeQuery((node) => Connection.open(node, undefined, { user: ADMIN }))

/** If the flag stayed on, the node's next join would start a second group. An aborted check may have left it on. */
const NO_BOOTSTRAP = 'SET GLOBAL group_replication_bootstrap_group = OFF'

/**
 * A server outside the group ignores `consistency`. Offline mode disconnects its clients, so that they read nothing
 * stale.
 */
const LEAVE = ['SET GLOBAL offline_mode = ON', 'STOP GROUP_REPLICATION', NO_BOOTSTRAP]

/** The server stores these credentials, and uses them whenever it joins. */
const CREDENTIALS =
  "CHANGE REPLICATION SOURCE TO SOURCE_USER = 'copier', SOURCE_PASSWORD = 'copier' FOR CHANNEL 'group_replication_recovery'"

/** Transactions that a node has applied, or has received and will apply when it starts a group. */
const TRANSACTIONS = `SELECT concat_ws(',', @@gtid_executed, (SELECT received_transaction_set
  FROM performance_schema.replication_connection_status WHERE channel_name = 'group_replication_applier'))`

const startNewGroup = async (nodes: readonly ClusterNode[], signal: AbortSignal): Promise<void> => {
  const run = (node: ClusterNode, ...statements: readonly string[]) =>
    administer(node, statements, CHANGE_LIMIT_MS, signal)
  const known = await Promise.all(nodes.map(async (node) => String((await run(node, ...LEAVE, TRANSACTIONS))[0]?.[0])))
  for (const [at, node] of nodes.entries()) {
    const [row] = await run(node, `SELECT gtid_subset('${known.join()}', '${known[at]}')`)
    if (Number(row?.[0]) !== 1) continue
    try {
      await run(node, CREDENTIALS, 'SET GLOBAL group_replication_bootstrap_group = ON', 'START GROUP_REPLICATION')
      // The node recovers for a moment. Without this wait, the next check would start yet another group.
      while (parseStatus(await run(node, MEMBERS)).state === 'RECOVERING')
        await setTimeout(POLL_MS, undefined, { signal })
    } finally {
      await run(node, NO_BOOTSTRAP)
    }
    return
  }
  throw new Error(`no node has all transactions: ${known.join(' | ')}`)
}

/**
 * Checks that all nodes are online in one group, and takes one step towards that if they are not.
 * @throws unless ready
 */
export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const ask = (node: ClusterNode, ...statements: readonly string[]) =>
    administer(node, statements, READY_LIMIT_MS, signal)
  const statuses = await Promise.all(nodes.map(async (node) => parseStatus(await ask(node, MEMBERS))))
  const problem = new Error(nodes.map(({ name }, at) => `${name} is ${statuses[at]!.state}`).join(', '))
  // A recovering node cannot finish without an online one.
  if (!statuses.some(({ state, hasMajority }) => hasMajority && state === 'ONLINE')) {
    await startNewGroup(nodes, signal)
    throw problem
  }
  for (const [at, node] of nodes.entries())
    if (!statuses[at]!.hasMajority)
      await administer(node, [...LEAVE, CREDENTIALS, 'START GROUP_REPLICATION'], CHANGE_LIMIT_MS, signal)
  if (!statuses.every(({ state, hasMajority }) => hasMajority && state === 'ONLINE')) throw problem
  const answers = await Promise.all(
    nodes.map((node) => ask(node, 'SET GLOBAL offline_mode = OFF', 'SELECT @@super_read_only')),
  )
  const isWritable = answers.map(([row]) => Number(row?.[0]) === 0)
  if (!isWritable.includes(true) || statuses.some(({ isPrimary }, at) => isPrimary && !isWritable[at]))
    throw new Error('a primary is still read-only')
}

/**
 * With several primaries, only the first is reported, because a fault that isolates all nodes together would cut no
 * link.
 */
export const primaries = async ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> => {
  let isMulti = false
  const names = await findPrimaries(nodes, async (node) => {
    const members = await administer(node, [MEMBERS], PRIMARY_LIMIT_MS, signal)
    isMulti ||= members.filter(([, role]) => role === 'PRIMARY').length > 1
    return parseStatus(members).isPrimary
  })
  return isMulti ? names.slice(0, 1) : names
}
