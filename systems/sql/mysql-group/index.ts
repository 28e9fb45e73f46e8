/**
 * MySQL Group Replication from conda-forge, with one primary or several. The nodes agree on the order of commits by
 * Paxos, and a transaction fails at its commit if it conflicts with an earlier one. Tests check the isolation levels,
 * the consistency levels, and whether commits survive a failover.
 */
import { type ClientContext, defineSystem } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { buildSqlClaims, createSqlClients, type Routes } from '../clients.ts'
import { createSetUp } from '../generated/setup.ts'
import { Connection } from '../mariadb/connection.ts'
import { dialect } from '../mariadb/dialect.ts'
import { wallTime } from '../mariadb/health.ts'
import { operationClaim, transactionClaim } from './claims.ts'
import { primaries, readStatus, ready } from './health.ts'
import { image, spec, version, versions } from './nodes.ts'
import { type GroupOptions, groupOptions } from './options.ts'

/** The connect timeout. It is short so that a client soon tries the next server if one is paused. */
const CONNECT_LIMIT_MS = 1000

/**
 * Like MySQL Router, connects only to a primary that is online. With several primaries, a client uses only its own
 * node.
 */
const connect = async ({
  cluster: { nodes },
  node: own,
  options,
}: ClientContext<typeof groupOptions>): Promise<Routes> => {
  const others = options.mode === 'multi' ? [] : nodes.filter(({ name }) => name !== own.name)
  for (const node of [own, ...others]) {
    // If the server is down, paused or in offline mode, try the next one.
    const connection = await Connection.open(node, CONNECT_LIMIT_MS).catch(() => undefined)
    if (connection === undefined) continue
    const status = await readStatus(connection).catch(() => undefined)
    const route = { node: node.name, connection: connection.isolate(options.isolation) }
    if (status?.isPrimary) return { writes: route, reads: route }
    connection.close()
  }
  throw new Error('no server says that it is an online primary')
}

export default defineSystem({
  summary: 'MySQL Group Replication, with one primary or several, at any consistency level',
  image,
  version,
  versions,
  sizes: { default: 3, allowed: [1, 3, 5] },
  options: groupOptions,
  members: servers('y'),
  spec,
  ready,
  // The readiness timeout is long because nodes join one at a time, and a new group first waits for the old one to time
  // out.
  readyMs: 240_000,
  needsOperator: true,
  primaries,
  wallTime,
  setUp: createSetUp({
    dialect,
    open: ({ node }) => Connection.open(node),
    promiseOf: (options) => transactionClaim(options as GroupOptions).model,
  }),
  clients: createSqlClients(() => dialect, connect),
  claims: (options) =>
    buildSqlClaims({
      register: operationClaim(options),
      set: operationClaim(options),
      transactions: transactionClaim(options),
    }),
})
