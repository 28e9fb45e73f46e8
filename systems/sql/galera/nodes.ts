/**
 * How a Galera node starts. One node must bootstrap the cluster, and the others join it. After all nodes were killed,
 * that must be the node with the newest transactions, which an administrator would normally pick by hand.
 *
 * Here, each node publishes whether its server is up, its last transaction and its last primary component, and polls
 * the others. If any server is up and has such a component, the node joins it. A server without one gives up after
 * 30 s. If all nodes answer and none is up, the node with the highest sequence number bootstraps; ties go to the first
 * in the list. For example, with g1 at 40 and both g2 and g3 at 42, g2 bootstraps.
 */

import type { NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER } from '../../shared/nodes.ts'
import { buildInitDataScript, buildServerFlags, OWN_FOLDER, setupSql } from '../mariadb/nodes.ts'
import type { GaleraOptions } from './options.ts'

const START = '/etc/schism/start.sh'
const TABLES = '/etc/schism/tables.sql'
/** The port on which a node publishes its last transaction. */
const AGREEMENT_PORT = 4570

export const spec = (node: Peer, peers: readonly Peer[], options: GaleraOptions): NodeSpec => ({
  argv: [
    'bash',
    START,
    node.address,
    peers.map(({ address }) => address).join(' '),
    ...buildServerFlags(options),
    '--binlog-format=ROW',
    '--innodb-autoinc-lock-mode=2',
    '--wsrep-on=ON',
    '--wsrep-provider=/usr/lib/galera/libgalera_smm.so',
    // Shrink the write-set cache and its overflow pages from their default of 128 MB each.
    '--wsrep-provider-options=gcache.size=32M;gcache.page_size=32M',
    '--wsrep-cluster-name=schism',
    `--wsrep-cluster-address=gcomm://${peers.map(({ address }) => address).join()}`,
    `--wsrep-node-address=${node.address}`,
    `--wsrep-node-name=${node.name}`,
    '--wsrep-sst-method=rsync',
    `--wsrep-sync-wait=${options['sync-wait']}`,
  ],
  files: { [START]: start, [TABLES]: setupSql },
  dataFolder: DATA_FOLDER,
  // A node exits if it cannot join the others, and relies on systemd to restart it.
  isSupervised: true,
})

const start = `set -e
own=$1
peers=$2
shift 2
data=${OWN_FOLDER}
state=/run/schism-state
# Galera saves the identity of the node and the members of its last primary component here.
view=$data/gvwstate.dat
mkdir -p /run/mysqld
chown mysql:mysql /run/mysqld

# The last transaction in the data folder, "cluster:number".
position() {
  [ ! -f $data/ibdata1 ] ||
    mariadbd --user=mysql "$@" --wsrep-recover 2>&1 | sed -n 's/.*WSREP: Recovered position: *//p' | tail -1
}

told=$(position "$@")
# No data, or unreadable data.
[ -n "$told" ] || told=00000000-0000-0000-0000-000000000000:-1
echo "down $told" > $state
socat TCP-LISTEN:${AGREEMENT_PORT},fork,reuseaddr "SYSTEM:cat $state $view 2> /dev/null || true" &

# Prints a line for each node: its address, whether its server runs, its last transaction, its saved view.
ask() {
  for peer in $peers; do
    if [ $peer = $own ]; then
      echo "$peer $(cat $state)"
    else
      echo $peer $(timeout 1 socat -u TCP:$peer:${AGREEMENT_PORT},connect-timeout=1 - 2> /dev/null)
    fi
  done
}

begin=
while :; do
  answers=$(ask)
  if echo "$answers" | grep -q ' up .* member: '; then
    # A bootstrap ends the old component. A node that restored it would wait for its members for ever.
    # Each restart changes a later part of the identity.
    identity=$(grep -s ^my_uuid: $view | cut -d' ' -f2 | cut -d- -f1)
    echo "$answers" | grep -q " up .* member: $identity-" || rm -f $view
    break
  fi
  if [ "$(echo "$answers" | grep -c ' down ')" = "$(echo $peers | wc -w)" ]; then
    first=$(echo "$answers" | tr ':' ' ' | sort -s -k4,4nr | head -1 | cut -d' ' -f1)
    if [ $first = $own ]; then
      begin=--wsrep-new-cluster
      break
    fi
  fi
  sleep 0.2
done

if [ -n "$begin" ]; then
  if [ ! -d $data ]; then
    new=$data.new
${buildInitDataScript(TABLES)}
    mv $new $data
    sync -f ${DATA_FOLDER}
  fi
  # Allows this node to start the cluster.
  rm -f $view
  [ ! -f $data/grastate.dat ] || sed -i 's/^safe_to_bootstrap: 0/safe_to_bootstrap: 1/' $data/grastate.dat
fi
install -d -o mysql -g mysql $data
echo "up $told" > $state
echo "schism: $own starts at $told $begin"
exec mariadbd --user=mysql "$@" --wsrep-start-position=$told $begin
`
