#!/bin/bash
# Installs and starts Docker on a Debian machine, with the other Debian packages that schism needs. Steps that are
# already done are skipped, so it is safe to run again. Prints one line per step.
set -euo pipefail

packages=(docker.io debootstrap iptables nftables iproute2 ca-certificates)
log=/var/log/dockerd.log
deadline_s=60
dockerd_pid=

say() { printf 'install-docker: %s\n' "$*"; }
fail() { say "$*" >&2; exit 1; }

# Pings the engine's socket with Perl, because the docker command may be missing where only the engine is installed.
engine_answers() {
  local socket=${DOCKER_HOST:-unix:///var/run/docker.sock}
  perl -MIO::Socket::UNIX -e '
    my $engine = IO::Socket::UNIX->new(Peer => $ARGV[0]) or exit 1;
    print $engine "GET /_ping HTTP/1.0\r\n\r\n";
    exit(<$engine> =~ / 200 / ? 0 : 1)' "${socket#unix://}" 2>/dev/null
}

cgroup_is_mounted() { grep -qE '^\S+ /sys/fs/cgroup(/\S*)? cgroup2? ' /proc/mounts; }

is_installed() { dpkg-query -W -f '${db:Status-Abbrev}' "$1" 2>/dev/null | grep -q '^ii'; }

install_missing() {
  cgroup_is_mounted || packages+=(cgroupfs-mount)
  local missing=() package
  for package in "${packages[@]}"; do
    # Skip docker.io if any Docker engine is installed. Another vendor's engine works too, and would conflict with
    # Debian's.
    [[ $package == docker.io ]] && { engine_answers || command -v dockerd >/dev/null; } && continue
    is_installed "$package" || missing+=("$package")
  done
  if ((${#missing[@]} == 0)); then
    say 'all packages are installed'
    return
  fi
  say "installing ${missing[*]}"
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -qq || fail 'apt-get update failed: see the lines above'
  # Since Debian 13, the client and its builder are packages of their own.
  if [[ ${missing[0]} == docker.io ]] && apt-cache show docker-cli docker-buildx 2>/dev/null | grep -c '^Package: docker-buildx' >/dev/null; then
    missing+=(docker-cli docker-buildx)
  fi
  apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null ||
    fail 'apt-get install failed: see the lines above'
}

start_engine() {
  if [[ -d /run/systemd/system ]]; then
    say 'starting docker with systemd'
    systemctl start docker
    return
  fi
  if ! cgroup_is_mounted; then
    say 'mounting the control groups'
    cgroupfs-mount
  fi
  # The package's init script may have started dockerd already.
  local pid
  if pid=$(cat /var/run/docker.pid 2>/dev/null) && kill -0 "$pid" 2>/dev/null; then
    say 'dockerd is starting'
    return
  fi
  say "starting dockerd, log in $log"
  # Start dockerd in its own session, so that it outlives this terminal.
  setsid dockerd >>"$log" 2>&1 </dev/null &
  dockerd_pid=$!
}

await_engine() {
  local waited
  for ((waited = 0; waited < deadline_s * 10; waited++)); do
    engine_answers && return
    [[ -z $dockerd_pid ]] || kill -0 "$dockerd_pid" 2>/dev/null || break
    sleep 0.1
  done
  [[ -f $log ]] && tail -n 5 "$log" >&2
  fail "no engine answers: dockerd ended or took more than $deadline_s s"
}

if [[ ${DOCKER_HOST:-unix://} != unix://* ]]; then
  say "nothing to install: DOCKER_HOST names the engine at $DOCKER_HOST"
  exit 0
fi
[[ $(id -u) == 0 ]] || fail 'run as root: it installs packages and starts dockerd'
command -v apt-get >/dev/null || fail 'no apt-get here: install a Docker engine by your own means'
install_missing
if engine_answers; then
  say 'the engine already answers'
else
  start_engine
  await_engine
  say 'the engine answers'
fi
