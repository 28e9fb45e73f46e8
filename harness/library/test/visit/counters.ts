/**
 * Moves the counters of the databases ahead, each by another amount. A sequence skips numbers after a rollback, so a
 * disturbed run has other IDs than its reference. No seed shows which numbers those are, but this experiment does.
 */
import { COUNTER_SHIFT } from '../../../../checkers/data-types/invariants/visits/patterns.ts'
import { succeeds } from '../../../base/promises.ts'
import type { Target } from '../../../plugin/protocol.ts'

const SHIFT_SEQUENCES = `SELECT count(setval(name, next)) FROM (
  SELECT format('%I.%I', schemaname, sequencename) AS name, max_value,
    coalesce(last_value, start_value - 1) + ${COUNTER_SHIFT} * row_number() OVER () AS next FROM pg_sequences
) AS sequences WHERE next < max_value`

const SHIFT_TABLES = `SELECT concat('ALTER TABLE \`', table_schema, '\`.\`', table_name, '\` AUTO_INCREMENT = ',
  auto_increment + ${COUNTER_SHIFT} * row_number() OVER (), ';')
FROM information_schema.tables JOIN information_schema.columns USING (table_schema, table_name)
WHERE extra = 'auto_increment' AND data_type IN ('int', 'bigint') AND table_schema <> 'mysql'`

/** It logs in as the official images allow. A container without a server does nothing. */
const SCRIPT = `
for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
if command -v postgres; then
  export PGUSER="\${POSTGRES_USER:-postgres}" PGPASSWORD="$POSTGRES_PASSWORD"
  psql -w postgres -c '' || export PGHOST=127.0.0.1
  psql -wAt postgres -c 'SELECT datname FROM pg_database WHERE NOT datistemplate' |
    while read -r database; do psql -w "$database" -c "$1"; done
fi
if command -v mariadbd || command -v mysqld; then
  client=$(command -v mariadb || command -v mysql)
  shift_as() { export MYSQL_PWD="$2"; all=$($client -u "$1" -Ne "$3") && $client -u "$1" -fe "$all"; }
  shift_as root "\${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}" "$2" ||
    shift_as "\${MARIADB_USER:-$MYSQL_USER}" "\${MARIADB_PASSWORD:-$MYSQL_PASSWORD}" "$2"
fi`

export const shiftCounters = async ({ cluster, containers = [] }: Target): Promise<null> => {
  // Many images have no shell, and a job has already ended.
  for (const { node } of containers)
    await succeeds(cluster.exec(node.name, ['sh', '-c', SCRIPT, 'sh', SHIFT_SEQUENCES, SHIFT_TABLES]))
  return null
}
