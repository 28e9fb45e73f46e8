#!/bin/bash
# Starts a two-host Swarm on this machine: two more Docker engines, each in its own network namespace. This machine's
# own engine stays as it is. Needs root. The hosts have no internet access, so "up" loads the given images into host 1.
#
#   bash scripts/suite/two-hosts.sh up [IMAGE …]    prints the variables for schism; host 1 (198.19.255.1) manages the Swarm
#   bash scripts/suite/two-hosts.sh down
set -euo pipefail

folder=/var/lib/schism-hosts
run=/run/schism-hosts
on() { docker -H "unix://$run/$1.sock" "${@:2}"; }

down() {
  local host pid
  for host in 2 1; do
    if pid=$(cat "$run/$host.pid" 2>/dev/null); then
      on "$host" ps -q 2>/dev/null | xargs -r docker -H "unix://$run/$host.sock" kill >/dev/null || true
      kill "$pid" 2>/dev/null || true
      for _ in $(seq 300); do kill -0 "$pid" 2>/dev/null || break; sleep 0.1; done
    fi
    ip netns delete "schism-host$host" 2>/dev/null || true
  done
  awk '{print $2}' /proc/mounts | { grep -E "^($folder|$run)/" || true; } | sort -r | xargs -r umount -l
  rm -rf "$folder" "$run"
}

up() {
  local host
  down
  mkdir -p "$folder" "$run"
  for host in 1 2; do ip netns add "schism-host$host"; done
  ip link add eth0 netns schism-host1 type veth peer name eth0 netns schism-host2
  for host in 1 2; do
    ip -n "schism-host$host" -batch - <<<"address add 198.19.255.$host/24 dev eth0
link set eth0 up
link set lo up"
    # Use nsenter, because "ip netns exec" would remount /sys without the control groups.
    setsid nsenter "--net=/run/netns/schism-host$host" unshare --uts sh -c 'hostname "$0"; exec "$@"' "host$host" \
      dockerd --data-root "$folder/$host" --exec-root "$run/$host" -H "unix://$run/$host.sock" --pidfile "$run/$host.pid" \
      --containerd-namespace "schism-host$host" --containerd-plugins-namespace "schism-plugins$host" \
      --cgroup-parent "/schism-host$host" >"$folder/$host.log" 2>&1 </dev/null &
  done
  for host in 1 2; do
    for _ in $(seq 600); do on "$host" version >/dev/null 2>&1 && continue 2; sleep 0.1; done
    tail -n 5 "$folder/$host.log" >&2
    exit 1
  done
  on 1 swarm init --advertise-addr 198.19.255.1 >/dev/null
  on 2 swarm join --token "$(on 1 swarm join-token -q worker)" 198.19.255.1:2377 >/dev/null
  if (($# > 0)); then docker save "$@" | on 1 load -q >/dev/null; fi
  echo "DOCKER_HOST=unix://$run/1.sock"
  echo "SCHISM_ENGINES=unix://$run/2.sock"
}

case ${1:-} in
  up) up "${@:2}" ;;
  down) down ;;
  *) echo 'expected: up [IMAGE …], or down' >&2; exit 254 ;;
esac
