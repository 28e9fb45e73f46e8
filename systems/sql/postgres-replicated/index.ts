/**
 * PostgreSQL with streaming replication; by default 15, with Patroni 3.0. Patroni promotes a standby when the primary
 * fails. Tests check whether commits survive a fail-over, and what clients read from standbys.
 */

import { type Claim, type Cluster, defineSystem } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { buildSqlClaims } from '../clients.ts'
import type { Statement } from '../connection.ts'
import { createSetUp } from '../generated/setup.ts'
import { READY_LIMIT_MS } from '../health.ts'
import { openCommands } from '../postgres/commands.ts'
import { Connection } from '../postgres/connection.ts'
import { dialect } from '../postgres/dialect.ts'
import { ask, primaries, wallTime } from '../postgres/health.ts'
import { transactionClaim } from '../postgres/isolation.ts'
import { image } from '../postgres/nodes.ts'
import { pointVersions, REPLICATION_SETTING, spec, version, versions } from './nodes.ts'
import { patroniOptions } from './options.ts'
import { clients } from './sessions.ts'

const statusQuery: Statement = {
  name: 'picture',
  text: `SELECT pg_is_in_recovery(), current_setting('${REPLICATION_SETTING}', true),
    count(*) FILTER (WHERE state = 'streaming')::int4,
    count(*) FILTER (WHERE state = 'streaming' AND sync_state <> 'async')::int4
    FROM pg_stat_replication`,
}

/**
 * Checks that one server accepts writes, that all others stream its log, and that synchronous commits have a standby.
 */
const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const statuses = await Promise.all(nodes.map((node) => ask(node, statusQuery, { limitMs: READY_LIMIT_MS, signal })))
  const leading = statuses.filter(([isStandby]) => isStandby === false)
  if (leading.length !== 1) throw new Error(`${leading.length} servers take writes: there should be one`)
  const [, replication, standbys, awaited] = leading[0]!
  if (standbys !== nodes.length - 1) throw new Error(`${standbys} of ${nodes.length - 1} standbys stream`)
  if (replication === 'synchronous' && awaited === 0) throw new Error('commits wait for no standby')
}

const asynchronous: Claim = {
  model: 'best-effort',
  says:
    'asynchronous replication: "the cluster is allowed to lose some committed transactions to ensure availability" ' +
    '(Patroni 3.0, Replication modes)',
}

/**
 * The claim for synchronous replication. It allows stale reads, because a deposed primary serves reads until it
 * notices.
 */
const synchronous: Claim = {
  model: 'linearizable-writes',
  says:
    'synchronous_mode: "will not promote a standby unless it is certain that the standby contains all transactions that may ' +
    'have returned a successful commit status to client" (Patroni 3.0, Replication modes)',
}

/**
 * The claim for transactions that read from standbys. A standby may make commits visible in another order than the
 * primary.
 */
const standbyReads: Claim = {
  model: 'read-committed',
  says: '"data on the standby is eventually consistent with the primary" (PostgreSQL 15, Hot Standby)',
}

export default defineSystem({
  summary: 'PostgreSQL with streaming replication and automatic failover by Patroni',
  image,
  version,
  versions,
  upgrades: { steps: Object.keys(pointVersions) },
  sizes: { default: 3, allowed: [3, 5] },
  options: patroniOptions,
  members: servers('p'),
  spec,
  ready,
  // The readiness timeout is long because standbys must copy the first server's data, which is slow on a busy machine.
  readyMs: 180_000,
  primaries,
  wallTime,
  setUp: createSetUp({
    dialect,
    open: ({ node }) => Connection.open(node),
    promiseOf: ({ isolation, reads }) =>
      (reads === 'primary' ? transactionClaim(String(isolation)) : standbyReads).model,
  }),
  clients: { ...clients, commands: openCommands },
  claims({ replication, waits, reads, isolation }) {
    if (replication !== 'synchronous' || waits === 'some') {
      const register: Claim = { ...asynchronous, withoutLoss: 'linearizable-writes' }
      return {
        ...buildSqlClaims({ register, set: asynchronous, transactions: asynchronous }),
        commands: asynchronous,
      }
    }
    const transactions = reads === 'primary' ? transactionClaim(isolation) : standbyReads
    return {
      ...buildSqlClaims({ register: synchronous, set: synchronous, transactions }),
      commands: transactions,
    }
  },
})
