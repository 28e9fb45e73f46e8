/**
 * MariaDB 10.11 from Debian: one server, or one with replicas that follow its binary log. `nodes.ts` has the settings
 * that differ from the defaults. Tests check its isolation levels, and what clients read from replicas.
 */

import { type Claim, type ClusterNode, defineSystem } from '../../../harness/index.ts'
import { buildSqlClaims, createSqlClients, listsOption } from '../clients.ts'
import { createSetUp, generatedSqlOptions } from '../generated/setup.ts'
import { Connection } from './connection.ts'
import { dialect } from './dialect.ts'
import { primaries, ready, wallTime } from './health.ts'
import { transactionClaim } from './isolation.ts'
import { image, members, spec, version, versions } from './nodes.ts'
import { type ServerOptions, serverOptions } from './options.ts'

/** Clients write to the first server. Read-only transactions may go to a replica, preferably the client's own node. */
const clients = createSqlClients(
  () => dialect,
  async ({ cluster, node, options }) => {
    const [primary, ...replicas] = cluster.nodes
    const open = async (server: ClusterNode) => (await Connection.open(server)).isolate(String(options.isolation))
    const writes = { node: primary!.name, connection: await open(primary!) }
    if (options.reads !== 'replica') return { writes, reads: writes }
    const replica = replicas.find(({ name }) => name === node.name) ?? replicas[0]
    try {
      if (replica === undefined) throw new Error('there is no replica to read from: --nodes 2 has one')
      return { writes, reads: { node: replica.name, connection: await open(replica) } }
    } catch (error) {
      writes.connection.close()
      throw error
    }
  },
)

const durability: Readonly<Record<string, Claim>> = {
  '1': {
    model: 'linearizable',
    says:
      'innodb_flush_log_at_trx_commit=1 "guarantees that after a crash, committed transactions will not be lost" ' +
      '(MariaDB, InnoDB system variables); one server',
  },
  '2': {
    model: 'linearizable',
    says:
      'innodb_flush_log_at_trx_commit=2 "can … lose transactions if there is a power failure or kernel crash but ' +
      'not if mysqld crashes" (MariaDB, InnoDB system variables); one server',
  },
  '0': {
    model: 'best-effort',
    says: 'innodb_flush_log_at_trx_commit=0 "has no guarantees in case of crash" (MariaDB, InnoDB system variables)',
  },
}

const replicas: Claim = {
  model: 'linearizable-writes',
  says: 'replication is asynchronous: a replica shows what it has applied so far',
}

export default defineSystem({
  summary: 'MariaDB 10.11, one server at any isolation level, or with asynchronous replicas',
  image,
  version,
  versions,
  upgrades: { steps: ['10.5', '10.11', '11.8'] },
  sizes: { default: 1, allowed: [1, 2, 3] },
  options: {
    ...serverOptions,
    reads: {
      type: 'choice',
      summary: 'server for read-only transactions: the primary, or a replica (may be stale)',
      choices: ['primary', 'replica'],
      default: 'primary',
    },
    lists: listsOption,
    ...generatedSqlOptions,
  },
  members,
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  setUp: createSetUp({
    dialect,
    open: ({ node }) => Connection.open(node),
    promiseOf: (options) => transactionClaim(options as ServerOptions).model,
  }),
  clients,
  claims(options) {
    const durable = durability[options.flush]!
    const seen = options.reads === 'replica' ? replicas : durable
    const transactions = transactionClaim(options)
    if (durable.model !== 'best-effort') return buildSqlClaims({ register: seen, set: seen, transactions })
    const withoutLoss = options.reads === 'replica' ? replicas.model : 'linearizable'
    return buildSqlClaims({ register: { ...durable, withoutLoss }, set: durable, transactions })
  },
})
