#!/bin/bash
# Installs everything that the tests need on Debian: Docker, Chromium, Firefox, Redis, gcc, Go, pytest and the linters.
# Run it as root. It installs only the missing packages, so it is safe to run it again.
set -euo pipefail

say() { printf 'install-test-tools: %s\n' "$*"; }
fail() { say "$*" >&2; exit 1; }

bash "$(dirname "$0")/../install-docker.sh"

# One test compares schism with docker compose, and is skipped without it. Debian 12 has only the old version 1.
if ! command -v docker-compose >/dev/null && command -v micromamba >/dev/null && [[ $(id -u) == 0 ]]; then
  { micromamba create -qy -p /opt/docker-compose -c conda-forge docker-compose >/dev/null &&
    ln -sf /opt/docker-compose/bin/docker-compose /usr/local/bin/; } || say 'cannot install docker compose'
fi

missing=()
[[ -x /usr/bin/chromium ]] || missing+=(chromium)
[[ -x /usr/bin/firefox-esr ]] || missing+=(firefox-esr)
# The package redis-server would also start a server and leave it running.
command -v redis-server >/dev/null || missing+=(redis-tools)
# The supervisor of --backend virtual-time is built from C, and one of its test programs is C++.
command -v cc >/dev/null && command -v c++ >/dev/null || missing+=(gcc g++)
# For the example program in Go. The program on the PATH may be a version manager's shim without a toolchain.
go version >/dev/null 2>&1 || missing+=(golang-go)
# A test records a suite of pytest. Like Go, it may be a shim without a program.
pytest --version >/dev/null 2>&1 || missing+=(python3-pytest)
for linter in shellcheck clang-tidy-22; do command -v "$linter" >/dev/null || missing+=("$linter"); done
if ((${#missing[@]} == 0)); then
  say 'Chromium, Firefox, Redis, gcc, Go, pytest and the linters are installed'
  exit 0
fi

[[ $(id -u) == 0 ]] || fail "run as root to install ${missing[*]}"
say "installing ${missing[*]}"
export DEBIAN_FRONTEND=noninteractive
apt-get update -qq || fail 'apt-get update failed: see the lines above'
apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null || fail 'apt-get install failed: see the lines above'
# redis-check-rdb is the same program as the server. The name under which it starts selects its role.
command -v redis-server >/dev/null || ln -sf /usr/bin/redis-check-rdb /usr/local/bin/redis-server
