/**
 * How a MariaDB server starts. The first start creates the data in a temporary folder, flushes it to the disk and
 * renames it, so that neither a kill nor a power failure leaves incomplete data. All nodes except the first are
 * read-only replicas that follow its binary log by global transaction ids.
 */

import type { Image, Member, NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER, getNodeNumber, servers } from '../../shared/nodes.ts'
import { createTableStatements } from '../dialect.ts'
import type { ServerOptions } from './options.ts'

export const version = '10.11'
export const galeraVersion = '26.4.23'

// Galera needs rsync, socat and iproute2 for state transfer, and to choose the node that bootstraps the cluster.
const packages = ['mariadb-server', 'galera-4', 'rsync', 'socat', 'iproute2']

export const image: Image = { packages }

export const versions: Readonly<Record<string, Image>> = {
  '10.5': { packages, release: 'bullseye' },
  '11.8': { packages, release: 'trixie' },
}

export const SERVER_PORT = 3306
export const USER = 'schism'
export const DATABASE = 'schism'

export const OWN_FOLDER = `${DATA_FOLDER}/mysql`
const START = '/etc/schism/start.sh'
const TABLES = '/etc/schism/tables.sql'
const FOLLOW = '/etc/schism/follow.sql'

export const members = (nodes: number): readonly Member[] =>
  servers('m')(nodes).map((member, at) => (at === 0 ? member : { ...member, role: 'replica' }))

export const spec = (node: Peer, peers: readonly Peer[], options: ServerOptions): NodeSpec => {
  const [primary] = peers
  const isReplica = node.name !== primary!.name
  return {
    argv: [
      'sh',
      START,
      ...buildServerFlags(options),
      ...(peers.length === 1 ? [] : ['--log-bin', `--server-id=${getNodeNumber(node, peers)}`]),
      ...(isReplica ? ['--read-only=ON', `--init-file=${FOLLOW}`] : []),
    ],
    files: {
      [START]: start,
      [TABLES]: setupSql,
      ...(isReplica ? { [FOLLOW]: buildReplicationSql(primary!) } : {}),
    },
    dataFolder: DATA_FOLDER,
  }
}

/** Returns the command-line flags that standalone MariaDB and Galera have in common. */
export const buildServerFlags = ({
  isolation,
  'snapshot-isolation': snapshotIsolation,
  flush,
}: ServerOptions): readonly string[] => [
  `--datadir=${OWN_FOLDER}`,
  '--bind-address=0.0.0.0',
  '--skip-name-resolve',
  // Lower the log level. The default, 2, logs every client that closes its connection.
  '--log-warnings=1',
  '--max-connections=300',
  `--transaction-isolation=${isolation.toUpperCase()}`,
  ...(snapshotIsolation === 'stock' ? [] : [`--innodb-snapshot-isolation=${snapshotIsolation.toUpperCase()}`]),
  `--innodb-flush-log-at-trx-commit=${flush}`,
  // Time out lock waits after 2 s instead of 50 s, because a waiting transaction does not notice that its client has
  // gone.
  '--innodb-lock-wait-timeout=2',
  // Keep the buffer pool and the log small, so that nodes start fast and need little space.
  '--innodb-buffer-pool-size=64M',
  '--innodb-log-file-size=32M',
]

/** Shell commands that create a data folder at `$new` and flush it to the disk. */
export const buildInitDataScript = (tablesFile: string): string => `  rm -rf $new
  mariadb-install-db --user=mysql --datadir=$new --skip-test-db --skip-name-resolve \\
    --auth-root-authentication-method=normal --innodb-log-file-size=32M > /dev/null
  mariadbd --user=mysql --datadir=$new --innodb-log-file-size=32M --bootstrap < ${tablesFile}
  sync -f $new`

const start = `set -e
mkdir -p /run/mysqld
chown mysql:mysql /run/mysqld
if [ ! -d ${OWN_FOLDER} ]; then
  new=${OWN_FOLDER}.new
${buildInitDataScript(TABLES)}
  mv $new ${OWN_FOLDER}
  sync -f ${DATA_FOLDER}
fi
exec mariadbd --user=mysql "$@"
`

/**
 * The SQL that creates the user, the database and the tables. The user has no password, because the network is
 * isolated. REVOKE makes `--read-only` apply to this user as well.
 */
export const setupSql = `FLUSH PRIVILEGES;
CREATE USER ${USER}@'%';
GRANT ALL ON *.* TO ${USER}@'%';
REVOKE READ ONLY ADMIN ON *.* FROM ${USER}@'%';
CREATE DATABASE ${DATABASE};
USE ${DATABASE};
${createTableStatements.map((table) => `${table.replaceAll(/\s+/g, ' ')};`).join('\n')}
`

/**
 * The SQL that points a replica at its primary. The server runs it at every start, and needs one statement per line.
 */
const buildReplicationSql = ({ address }: Peer): string => `STOP SLAVE;
CHANGE MASTER TO MASTER_HOST='${address}', MASTER_USER='${USER}', MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos;
START SLAVE;
`
