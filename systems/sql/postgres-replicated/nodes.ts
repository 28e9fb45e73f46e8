/**
 * How a node starts. Each node runs PostgreSQL under Patroni, and an etcd member that Patroni uses to elect the
 * primary. At the first start, Patroni creates the data on the first node and copies it to the others.
 */

import type { Image, NodeSpec, Peer } from '../../../harness/index.ts'
import { buildMemberFlags, CLIENT_PORT as ETCD_PORT } from '../../shared/etcd-member.ts'
import { DATA_FOLDER } from '../../shared/nodes.ts'
import { createTableStatements } from '../dialect.ts'
import { DEADLOCK_TIMEOUT, SERVER_PORT } from '../postgres/nodes.ts'
import type { PatroniOptions } from './options.ts'

const START = '/etc/schism/start.sh'
const PATRONI = '/etc/schism/patroni.json'
const TABLES = '/etc/schism/tables.sql'
const REST = 8008

/**
 * The default version, named after Patroni's version. Other version names also include PostgreSQL's, as in
 * `4.0.7+pg17`.
 */
export const version = '3.0.2'

const packages = ['patroni', 'python3-etcd', 'etcd-server']

/** Point versions of one major version can replicate to each other, so they allow a rolling upgrade. */
export const pointVersions: Readonly<Record<string, Image>> = Object.fromEntries(
  ['15.1', '15.11', '15.17'].map((point) => [
    `${version}+pg${point}`,
    { conda: [`postgresql=${point}`], debian: ['postgresql-15', ...packages] },
  ]),
)

export const versions: Readonly<Record<string, Image>> = {
  ...pointVersions,
  '2.0.2+pg13': { packages: ['postgresql-13', ...packages], release: 'bullseye' },
  '4.0.7+pg17': { packages: ['postgresql-17', ...packages], release: 'trixie' },
  '4.1.5+pg18.6': { packages: ['postgresql-18=18.6*', ...packages], release: 'sid' },
}

export const REPLICATION_SETTING = 'schism.replication'

export const spec = (node: Peer, peers: readonly Peer[], options: PatroniOptions): NodeSpec => ({
  argv: ['sh', START, ...buildMemberFlags(node, peers, `${DATA_FOLDER}/etcd`)],
  files: {
    [START]: start,
    [PATRONI]: JSON.stringify(patroni(node, peers, options), undefined, 1),
    [TABLES]: createTableStatements.map((table) => `${table};\n`).join(''),
  },
  dataFolder: DATA_FOLDER,
  // Restart the node when it exits, because Patroni expects to run under a supervisor.
  isSupervised: true,
})

/**
 * The start script. It removes the stale `postmaster.pid` that a kill leaves behind, and starts etcd. It then execs
 * Patroni, which becomes process 1 and forwards signals.
 */
const start = `set -e
as_postgres='setpriv --reuid=postgres --regid=postgres --init-groups'
install -d -o postgres -g postgres -m 700 ${DATA_FOLDER}/etcd ${DATA_FOLDER}/home
[ -d ${DATA_FOLDER}/postgres ] || install -d -o postgres -g postgres -m 700 ${DATA_FOLDER}/postgres
rm -f ${DATA_FOLDER}/postgres/postmaster.pid
HOME=${DATA_FOLDER}/home
export HOME
cd $HOME
PATH=/opt/conda/bin:$(echo /usr/lib/postgresql/*/bin):$PATH
export PATH
# Version 3.3 has no such options.
if etcd --help 2>&1 | grep -q -e --logger; then set -- "$@" --logger=zap --log-level=warn; fi
$as_postgres etcd "$@" &
exec $as_postgres patroni ${PATRONI}
`

/** Patroni's timeouts, in seconds. Its documentation requires loop_wait + 2 · retry_timeout ≤ ttl. */
const patroniTimeouts = (lease: number) => ({
  ttl: lease,
  loop_wait: 1,
  retry_timeout: Math.max(1, Math.floor((lease - 1) / 2)),
})

const bootstrap = (options: PatroniOptions): object => ({
  dcs: {
    ...patroniTimeouts(options['lease-s']),
    maximum_lag_on_failover: 1048576,
    // In strict mode, a primary without standbys blocks commits instead of continuing alone.
    synchronous_mode: options.replication === 'synchronous',
    synchronous_mode_strict: options.replication === 'synchronous',
    postgresql: {
      use_pg_rewind: true,
      use_slots: true,
      parameters: { wal_log_hints: 'on', max_connections: 200 },
    },
  },
  // initdb may skip its fsync (`no-sync`), because `post_init` flushes the data afterwards.
  initdb: [{ encoding: 'UTF8' }, { locale: 'C' }, { auth: 'trust' }, 'no-sync'],
  // Trust all connections, because the containers' network is isolated.
  pg_hba: ['local all all trust', 'host all all all trust', 'host replication all all trust'],
  post_init: `sh -c 'psql -X -v ON_ERROR_STOP=1 -f ${TABLES} "$1" && sync -f ${DATA_FOLDER}' tables`,
})

/** Builds Patroni's configuration. It is written as JSON, which is also valid YAML. */
const patroni = (node: Peer, peers: readonly Peer[], options: PatroniOptions): object => ({
  scope: 'schism',
  name: node.name,
  restapi: { listen: `0.0.0.0:${REST}`, connect_address: `${node.address}:${REST}` },
  etcd3: { hosts: peers.map(({ address }) => `${address}:${ETCD_PORT}`) },
  // Only the first node may bootstrap the cluster, so that plans can rely on it being the first primary.
  ...(node.name === peers[0]!.name ? { bootstrap: bootstrap(options) } : {}),
  postgresql: {
    listen: `0.0.0.0:${SERVER_PORT}`,
    connect_address: `${node.address}:${SERVER_PORT}`,
    data_dir: `${DATA_FOLDER}/postgres`,
    authentication: {
      superuser: { username: 'postgres' },
      replication: { username: 'postgres' },
      rewind: { username: 'postgres' },
    },
    // Checkpoint immediately for a base backup, so that new standbys do not wait for a slow checkpoint.
    basebackup: [{ checkpoint: 'fast' }],
    // If a server has diverged from the primary and cannot be rewound, its data is copied again.
    remove_data_directory_on_rewind_failure: true,
    remove_data_directory_on_diverged_timelines: true,
    parameters: {
      unix_socket_directories: '',
      deadlock_timeout: DEADLOCK_TIMEOUT,
      // This is PostgreSQL's default. It is explicit because it determines which commits a failover may lose.
      synchronous_commit: 'on',
      // PostgreSQL ignores this custom setting. The readiness check reads it to learn the replication mode.
      [REPLICATION_SETTING]: options.replication,
    },
  },
})
