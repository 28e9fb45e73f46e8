/**
 * How a member of the group starts. The first start creates the users and tables outside the binary log, so all nodes
 * begin with the same data and no transactions. A server is read-only until the group makes it a primary.
 *
 * A server that restarts joins the group if a peer answers on the group's port. Otherwise it waits for `ready`
 * (`health.ts`), because MySQL would try to join for minutes and refuse to start a new group meanwhile.
 */
import type { Image, NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER, getNodeNumber } from '../../shared/nodes.ts'
import { createTableStatements } from '../dialect.ts'
import { DATABASE, OWN_FOLDER, USER } from '../mariadb/nodes.ts'
import type { GroupOptions } from './options.ts'

const fromConda = (one: string): Image => ({ conda: [`mysql-server=${one}`] })

export const version = '9.6.0'
export const image = fromConda(version)
export const versions: Readonly<Record<string, Image>> = { '8.4.2': fromConda('8.4.2') }

/** The user of the readiness check. Unlike the clients' user, it can connect to a server in offline mode. */
export const ADMIN = 'admin'

const GROUP_PORT = 33061
const START = '/etc/schism/start.sh'
const SETTINGS = '/etc/schism/my.cnf'
const TABLES = '/etc/schism/tables.sql'

export const spec = (node: Peer, peers: readonly Peer[], options: GroupOptions): NodeSpec => ({
  argv: ['bash', START, ...peers.filter(({ name }) => name !== node.name).map(({ address }) => address)],
  files: { [START]: start, [TABLES]: setupSql, [SETTINGS]: buildSettings(node, peers, options) },
  dataFolder: DATA_FOLDER,
})

const buildSettings = (
  node: Peer,
  peers: readonly Peer[],
  { mode, consistency, isolation }: GroupOptions,
): string => `[mysqld]
user = root
datadir = ${OWN_FOLDER}
server_id = ${getNodeNumber(node, peers)}
report_host = ${node.address}
skip_name_resolve
mysqlx = OFF
max_connections = 300
super_read_only = ON
transaction_isolation = ${isolation.toUpperCase()}
# A waiting transaction does not notice that its client has gone, so lock waits end after 2 s instead of 50 s.
innodb_lock_wait_timeout = 2
innodb_buffer_pool_size = 32M
innodb_redo_log_capacity = 16M
gtid_mode = ON
enforce_gtid_consistency = ON
plugin_load_add = group_replication.so
group_replication_group_name = aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa
group_replication_local_address = ${node.address}:${GROUP_PORT}
group_replication_group_seeds = ${peers.map(({ address }) => `${address}:${GROUP_PORT}`)}
group_replication_ip_allowlist = ${peers.map(({ address }) => address)}
group_replication_recovery_get_public_key = ON
group_replication_recovery_reconnect_interval = 1
group_replication_single_primary_mode = ${mode === 'single' ? 'ON' : 'OFF'}
group_replication_consistency = ${consistency.toUpperCase().replaceAll('-', '_')}
# The group expels a node 5 s after it falls silent instead of 10 s, so that failovers happen within a run.
group_replication_member_expel_timeout = 0
group_replication_message_cache_size = 128M
`

const start = `set -e
if [ ! -d ${OWN_FOLDER} ]; then
  new=${OWN_FOLDER}.new
  rm -rf $new
  mysqld --no-defaults --user=root --initialize-insecure --datadir=$new --skip-log-bin --init-file=${TABLES} \\
    --innodb-redo-log-capacity=16M --innodb-doublewrite=OFF --innodb-flush-log-at-trx-commit=0
  sync -f $new
  mv $new ${OWN_FOLDER}
  sync -f ${DATA_FOLDER}
fi
joins=OFF
for peer in "$@"; do
  if timeout 1 bash -c "exec 3<>/dev/tcp/$peer/${GROUP_PORT}" 2> /dev/null; then joins=ON; fi
done
exec mysqld --defaults-file=${SETTINGS} --group-replication-start-on-boot=$joins
`

/** The users have no secret passwords, because the network is isolated. The server needs one statement per line. */
const setupSql = `CREATE USER ${ADMIN}@'%';
GRANT ALL ON *.* TO ${ADMIN}@'%';
CREATE USER copier@'%' IDENTIFIED BY 'copier';
GRANT REPLICATION SLAVE, CONNECTION_ADMIN, BACKUP_ADMIN, GROUP_REPLICATION_STREAM ON *.* TO copier@'%';
CREATE DATABASE ${DATABASE};
CREATE USER ${USER}@'%';
GRANT ALL ON ${DATABASE}.* TO ${USER}@'%';
GRANT SELECT ON performance_schema.* TO ${USER}@'%';
USE ${DATABASE};
${createTableStatements.map((table) => `${table.replaceAll(/\s+/g, ' ')};`).join('\n')}
`
