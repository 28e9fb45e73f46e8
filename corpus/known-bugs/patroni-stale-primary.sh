#!/bin/bash
# Shows without schism that a stale primary takes the leader key back, and that a committed row is lost.
# Run it as a user other than root, with patroni, etcd and the programs of PostgreSQL on the PATH:
#   bash patroni-stale-primary.sh [control]
set -eu
cd "$(mktemp -d)"
trap 'kill -CONT $(jobs -p); kill $(jobs -p); wait' EXIT
sql() { psql -h 127.0.0.1 -p "543$1" -U postgres -Atc "$2" 2>/dev/null; }
await() { until [ "$(sql "$1" "$2")" = t ]; do sleep 0.5; done; }
HAS_STANDBY="select count(*) > 0 from pg_stat_replication where sync_state = 'sync'"

start() {
  cat >"p$1.yml" <<END
scope: stale
name: p$1
restapi: { listen: '127.0.0.1:800$1', connect_address: '127.0.0.1:800$1' }
etcd3: { host: '127.0.0.1:2379' }
bootstrap:
  dcs:
    { ttl: 20, loop_wait: 1, retry_timeout: 9, synchronous_mode: true, synchronous_mode_strict: true,
      postgresql: { use_pg_rewind: true } }
  initdb: [auth: trust, data-checksums]
postgresql:
  listen: 127.0.0.1:543$1
  connect_address: 127.0.0.1:543$1
  data_dir: $PWD/p$1
  pgpass: $PWD/p$1.pgpass
  parameters: { unix_socket_directories: '' }
  authentication: { superuser: { username: postgres }, replication: { username: postgres } }
END
  patroni "p$1.yml" >"p$1.log" 2>&1 &
  patroni[$1]=$!
}

etcd >etcd.log 2>&1 &
start 1
await 1 'select true'
start 2
start 3
await 1 "$HAS_STANDBY"
await 2 'select true'
await 3 'select true'
sql 1 'create table rows (id int)' >/dev/null
sleep 5

# A slow answer of PostgreSQL keeps Patroni in the middle of its loop. The control stops it between two loops.
backend=$(sql 1 "select pid from pg_stat_activity where application_name = 'Patroni heartbeat'")
[ "${1-}" = control ] || { kill -STOP "$backend"; sleep 2; }
kill -STOP "${patroni[1]}"
kill -CONT "$backend"

new=2
until [ "$(sql $new "$HAS_STANDBY")" = t ]; do new=$((5 - new)); sleep 0.5; done
echo "p$new is promoted, and answers: $(sql $new 'insert into rows values (1)')"
sleep 5

# The other two hang until the key of the new leader has expired.
kill -STOP "${patroni[2]}" "${patroni[3]}"
sleep 25
kill -CONT "${patroni[1]}"
sleep 5
kill -CONT "${patroni[2]}" "${patroni[3]}"
sleep 30
for node in 1 2 3; do
  echo "p$node: $(sql $node "select count(*) || ' of 1 rows, standby: ' || pg_is_in_recovery() from rows")"
done
echo "logs: $PWD"
