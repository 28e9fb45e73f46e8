#!/bin/bash
# Starts a Docker engine that shares only the kernel with schism, to imitate Docker Desktop or a remote host. The engine
# has its own network, processes and root folder, and of this machine's files it sees only the installed programs. This
# machine's own engine stays as it is. Needs root. The new engine has no internet access, so "up" loads the given images
# into it.
#
#   bash scripts/suite/isolated-engine.sh up NAME [IMAGE …]   starts it; prints the variables that reach it by a Unix socket
#   bash scripts/suite/isolated-engine.sh tls NAME            prints the variables that reach it by TCP with mutual TLS, on loopback
#   bash scripts/suite/isolated-engine.sh ssh NAME            starts an sshd on loopback; prints the variables that reach it by SSH
#   bash scripts/suite/isolated-engine.sh run NAME COMMAND …  runs a command on the engine's machine, as root
#   bash scripts/suite/isolated-engine.sh down NAME
#
# If CURRENT_DOCKER is set for "up", the engine is that of Debian unstable, with the containerd image store. The printed
# variables then also select its client and buildx. The packages are unpacked into a cache, and are not installed.
# If REGISTRY_MIRROR is set, the engine pulls Docker Hub's images from that address.
#
# Its folder is /var/tmp/schism-engine-NAME, or NAME itself if that is an absolute path. If OWNER_PID is set for "up",
# the engine is removed when that process ends, so a test that is killed leaves nothing behind.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin

usage() { echo 'expected: up NAME [IMAGE …], tls NAME, ssh NAME, run NAME COMMAND …, or down NAME' >&2; exit 254; }
[[ ${2:-} =~ ^(/[A-Za-z0-9_./-]*)?[A-Za-z0-9][A-Za-z0-9_-]*$ ]] || usage
if [[ $2 == /* ]]; then folder=$2; else folder=/var/tmp/schism-engine-$2; fi
cgroup=schism-engine-$(cksum <<<"$folder" | cut -d' ' -f1)
socket=unix://$folder/engine/docker.sock
current=${XDG_CACHE_HOME:-$HOME/.cache}/schism-current-docker

# Kills the process named in a pid file, unless the pid has been reused by an unrelated process.
stop() {
  local pid
  pid=$(cat "$1" 2>/dev/null) && grep -qaF "$folder" "/proc/$pid/cmdline" 2>/dev/null || return 0
  kill -KILL "$pid" 2>/dev/null || true
}

cgroups() { find /sys/fs/cgroup/"$cgroup" /sys/fs/cgroup/*/"$cgroup" -depth "$@" 2>/dev/null || true; }

down() {
  local state
  [[ -e $folder ]] || return 0
  [[ -d $folder/engine ]] || { echo "$folder is not the folder of an engine" >&2; exit 254; }
  stop "$folder/sshd.pid"
  # Killing the init process of the PID namespace kills all other processes in it. Frozen processes die only once they
  # are thawed.
  stop "$folder/engine.pid"
  for state in $(cgroups -name freezer.state); do echo THAWED >"$state" || true; done
  for _ in $(seq 300); do
    cgroups -type d -delete
    [[ -z $(cgroups -type d) ]] && rm -rf "$folder" 2>/dev/null && return
    sleep 0.1
  done
  echo "the engine in $folder does not end" >&2
  exit 1
}

# Creates the TLS certificates, in the same layout as the docker:dind image creates under DOCKER_TLS_CERTDIR.
certificates() {
  local side new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30)
  "${new[@]}" -subj /CN=ca -keyout "$folder/ca-key.pem" -out "$folder/ca.pem"
  for side in engine/server client; do
    mkdir -p "$folder/$side"
    cp "$folder/ca.pem" "$folder/$side"
    "${new[@]}" -subj "/CN=${side#*/}" -keyout "$folder/$side/key.pem" -out "$folder/$side/cert.pem" \
      -CA "$folder/ca.pem" -CAkey "$folder/ca-key.pem" -addext basicConstraints=CA:FALSE \
      -addext "extendedKeyUsage=${side#*/}Auth" -addext subjectAltName=DNS:docker,DNS:localhost,IP:127.0.0.1
  done
}

# Unpacks the packages into $current. apt gets its own sources and state, so this machine's apt does not learn of them.
unpack_current() (
  [[ ! -d $current ]] || exit 0
  mkdir -p "${current%/*}"
  work=$(mktemp -d "$current.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  mkdir -p lists/partial
  echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian unstable main' >sources.list
  apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$work" -o APT::Sandbox::User=root)
  "${apt[@]}" update --error-on=any
  "${apt[@]}" download docker.io docker-cli docker-buildx docker-registry containerd runc tini-static libc6 libseccomp2
  for package in *.deb; do dpkg -x "$package" files; done
  # Another process may have been faster.
  mv -T files "$current" 2>/dev/null || [[ -d $current ]]
)

# A Perl program that listens on a free loopback port, writes the port to a file, and runs a command with the socket as
# descriptor 3.
listening='
  use IO::Socket::INET;
  $^F = 3;
  my $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 512) or die "cannot listen: $!";
  fileno($socket) == 3 or die "descriptor 3 is in use";
  open my $file, ">", shift or die $!;
  print $file $socket->sockport;
  close $file;
  exec @ARGV if @ARGV'

# Runs as the first process in the new namespaces. It sets up the root file system, and then becomes init with dockerd
# as its child.
inside() {
  local name root=$folder/root store=()
  mount -t tmpfs -o mode=755 root "$root"
  cd "$root"
  mkdir -p proc run var/lib engine old
  mkdir -m 1777 tmp
  ln -s /run var/run
  for name in bin sbin lib lib64 usr etc dev sys; do
    if [[ -L /$name ]]; then cp -P "/$name" .; elif [[ -d /$name ]]; then mkdir "$name" && mount --rbind "/$name" "$name"; fi
  done
  if [[ -n ${CURRENT_DOCKER:-} ]]; then
    mount -t overlay -o "lowerdir=$current/usr:/usr" overlay usr
    # The new client replaces one that was installed by hand.
    if [[ -e usr/local/bin/docker ]]; then mount --bind usr/bin/docker usr/local/bin/docker; fi
    store=(--feature containerd-snapshotter=true)
  fi
  for name in etc/docker dev/shm usr/src; do if [[ -d $name ]]; then mount -t tmpfs empty "$name"; fi; done
  mount --bind "$folder/engine" engine
  mount -t proc proc proc
  pivot_root . old
  umount -l /old
  mount --make-rshared /
  hostname isolated-engine
  ip link set lo up
  # dockerd takes over the listening socket as if systemd had passed it.
  exec env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LISTEN_FDS=1 \
    docker-init -- sh -c 'LISTEN_PID=$$ exec "$@"' sh \
    dockerd --data-root /engine/data -H unix:///engine/docker.sock -H fd:// --cgroup-parent "/$cgroup" \
    --exec-opt native.cgroupdriver=cgroupfs "${store[@]}" ${REGISTRY_MIRROR:+--registry-mirror "$REGISTRY_MIRROR"} \
    --tlsverify --tlscacert /engine/server/ca.pem --tlscert /engine/server/cert.pem --tlskey /engine/server/key.pem
}

follow_owner() {
  while kill -0 "$OWNER_PID"; do
    [[ -d $folder ]] || return 0
    sleep 0.5
  done
  down
}

on() { env -u DOCKER_TLS_VERIFY -u DOCKER_TLS -u DOCKER_CONTEXT docker -H "$socket" "$@"; }

up() {
  down
  if [[ -n ${CURRENT_DOCKER:-} ]]; then unpack_current >&2; fi
  mkdir -p "$folder/engine" "$folder/root"
  chmod 700 "$folder"
  if [[ -n ${OWNER_PID:-} ]]; then setsid bash "${BASH_SOURCE[0]}" follow_owner "$folder" &>/dev/null </dev/null & fi
  certificates 2>"$folder/log" || { cat "$folder/log" >&2; exit 1; }
  setsid perl -e "$listening" "$folder/tls.port" sh -c 'echo $$ >"$0"; exec "$@"' "$folder/engine.pid" \
    unshare --net --mount --pid --uts --ipc --kill-child bash "${BASH_SOURCE[0]}" inside "$folder" \
    >"$folder/log" 2>&1 </dev/null 3<&- &
  for _ in $(seq 600); do
    [[ -S $folder/engine/docker.sock ]] && break
    kill -0 $! 2>/dev/null || break
    sleep 0.1
  done
  on version >/dev/null || { tail -n 5 "$folder/log" >&2; down; exit 1; }
  if (($# > 0)); then docker save "$@" | on load -q >/dev/null; fi
  echo "DOCKER_HOST=$socket"
  if [[ -n ${CURRENT_DOCKER:-} ]]; then
    mkdir "$folder/config"
    ln -s "$current/usr/libexec/docker/cli-plugins" "$folder/config"
    echo "DOCKER_CONFIG=$folder/config"
    echo "PATH=$current/usr/bin:$PATH"
  fi
}

# The engine's folder is /engine there. The command shares the engine's loopback, so the engine can pull from a registry
# that the command serves.
run() {
  local init
  init=$(pgrep -P "$(cat "$folder/engine.pid")")
  exec nsenter -t "$init" --net --mount --pid --uts --ipc env DOCKER_HOST=unix:///engine/docker.sock "$@"
}

tls() {
  local port
  port=$(cat "$folder/tls.port")
  echo "DOCKER_HOST=tcp://localhost:$port"
  echo DOCKER_TLS_VERIFY=1
  echo "DOCKER_CERT_PATH=$folder/client"
}

# Starts an sshd for the engine. ssh ignores $HOME when it looks for its configuration, so this also puts a wrapper
# named ssh first in PATH, which passes our configuration file.
ssh() {
  local keys=$folder/ssh sshd
  sshd=$(type -P sshd) || { echo 'sshd is missing: apt-get install openssh-server' >&2; exit 253; }
  if [[ ! -e $folder/sshd.pid ]]; then
    mkdir "$keys"
    mkdir -p /run/sshd
    ssh-keygen -q -t ed25519 -N '' -f "$keys/host"
    ssh-keygen -q -t ed25519 -N '' -f "$keys/user"
    perl -e "$listening" "$keys/port" 3<&-
    echo "isolated-engine $(cat "$keys/host.pub")" >"$keys/known_hosts"
    printf '%s\n' 'Host isolated-engine' 'HostName 127.0.0.1' "Port $(cat "$keys/port")" 'HostKeyAlias isolated-engine' \
      "IdentityFile $keys/user" "UserKnownHostsFile $keys/known_hosts" >"$keys/config"
    printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(type -P ssh)" "$keys/config" >"$keys/ssh"
    chmod +x "$keys/ssh"
    printf '%s\n' "ListenAddress 127.0.0.1:$(cat "$keys/port")" "HostKey $keys/host" "AuthorizedKeysFile $keys/user.pub" \
      "PidFile $folder/sshd.pid" 'StrictModes no' 'AuthenticationMethods publickey' 'UsePAM yes' \
      "SetEnv DOCKER_HOST=$socket" >"$keys/sshd_config"
    "$sshd" -f "$keys/sshd_config" -E "$keys/log"
    for _ in $(seq 100); do [[ -e $folder/sshd.pid ]] && break; sleep 0.1; done
  fi
  echo DOCKER_HOST=ssh://root@isolated-engine
  echo "PATH=$keys:$PATH"
}

case $1 in
  up | run) "$1" "${@:3}" ;;
  tls | ssh | down | inside | follow_owner) "$1" ;;
  *) usage ;;
esac
