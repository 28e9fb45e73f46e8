/**
 * MariaDB 10.11 with Galera 4 from Debian. All nodes accept reads and writes, and a transaction fails at its commit if
 * it conflicts with one from another node. Each client uses only its own node. `nodes.ts` has the settings that differ
 * from the defaults. Tests check the isolation between nodes, and whether commits are lost.
 */

import { type Claim, type Cluster, defineSystem } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { buildSqlClaims, createSqlClients } from '../clients.ts'
import type { Statement } from '../connection.ts'
import { createSetUp } from '../generated/setup.ts'
import { READY_LIMIT_MS } from '../health.ts'
import { Connection } from '../mariadb/connection.ts'
import { dialect } from '../mariadb/dialect.ts'
import { ask, wallTime } from '../mariadb/health.ts'
import { galeraVersion, image } from '../mariadb/nodes.ts'
import { membership } from './membership.ts'
import { spec } from './nodes.ts'
import { galeraOptions } from './options.ts'

const statusQuery: Statement = {
  name: 'picture',
  text: `SELECT
    max(CASE WHEN variable_name = 'wsrep_cluster_status' THEN variable_value END),
    max(CASE WHEN variable_name = 'wsrep_cluster_size' THEN variable_value END),
    max(CASE WHEN variable_name = 'wsrep_local_state_comment' THEN variable_value END)
    FROM information_schema.global_status WHERE variable_name LIKE 'wsrep_%'`,
}

/** Checks that all nodes are synced and belong to one primary component. @throws otherwise */
const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  await Promise.all(
    nodes.map(async (node) => {
      const [status, size, state] = await ask(node, statusQuery, {
        limitMs: READY_LIMIT_MS,
        signal,
      })
      if (status !== 'Primary' || Number(size) < nodes.length || state !== 'Synced')
        throw new Error(`${node.name} is ${state} in a component that is ${status}, of ${size} nodes`)
    }),
  )
}

const transactions: Claim = {
  model: 'repeatable-read',
  says: '"between Serializable and Repeatable Read" (Galera Cluster, Isolation levels, as the Jepsen report of 2026-03-16 quotes it)',
}

const noStaleReads: Claim = {
  model: 'linearizable',
  says: '"No replica lag", "No lost transactions" (MariaDB, What is MariaDB Galera Cluster?)',
}

/** Checks only the "no lost transactions" claim, so that Galera's known stale reads do not mask a lost transaction. */
const noLostTransactions: Claim = {
  model: 'eventual',
  says: '"No lost transactions" (MariaDB, What is MariaDB Galera Cluster?)',
}

export default defineSystem({
  summary: 'MariaDB 10.11 with Galera 26.4: every node accepts writes',
  image,
  version: galeraVersion,
  sizes: { default: 3, allowed: [3, 5] },
  options: galeraOptions,
  members: servers('g'),
  spec,
  ready,
  // The readiness timeout is long because nodes copy the data one at a time, which is slow on a busy machine.
  readyMs: 180_000,
  wallTime,
  membership,
  // A node aborts if it loses its donor while it joins.
  stopsAfter: 'membership',
  setUp: createSetUp({
    dialect,
    open: ({ node }) => Connection.open(node),
    promiseOf: () => transactions.model,
  }),
  clients: createSqlClients<typeof galeraOptions>(
    () => dialect,
    async ({ node, options }) => (await Connection.open(node)).isolate(options.isolation),
  ),
  claims: () => buildSqlClaims({ register: noStaleReads, set: noLostTransactions, transactions }),
})
