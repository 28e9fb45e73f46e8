#!/bin/bash
# Builds one server, with its runtime, into out/RUNTIME for the Dockerfile. Prints the version of the runtime.
set -euo pipefail
cd "$(dirname "$0")"
out=$PWD/out/$1
rm -rf "$out" && mkdir -p "$out"

case $1 in
go)
  go build -o "$out/server" go/server.go
  go env GOVERSION
  ;;
java)
  jlink --add-modules jdk.httpserver --output "$out/java"
  javac -d "$out" java/Server.java
  "$out/java/bin/java" --version | head -1
  ;;
python)
  prefix=$(python3 -c 'import sys; print(sys.base_prefix)')
  tar -C "$prefix" -c --exclude={test,site-packages,'*.a'} bin/python3{,.15} lib | tar -C "$out" -x
  cp python/server.py "$out"
  "$out/bin/python3" --version
  ;;
tokio)
  cargo build --quiet --locked --manifest-path tokio/Cargo.toml --target-dir out/cargo
  cp out/cargo/debug/server "$out"
  echo "$(rustc --version | cut -d' ' -f1,2), $(cargo pkgid --manifest-path tokio/Cargo.toml tokio | cut -d# -f2)"
  ;;
bun)
  archive=$(npm pack --silent --pack-destination out "@oven/bun-linux-$(node -p 'process.arch.replace("arm", "aarch")')@1.5.0")
  tar -C "$out" -xf "out/$archive" --strip-components 2 package/bin/bun
  rm "out/$archive"
  cp bun/server.js "$out"
  echo "Bun $("$out/bun" --version)"
  ;;
musl)
  REALGCC=gcc musl-gcc -std=c23 -static -g -O2 -Wall -o "$out/server" musl/server.c
  dpkg-query --show --showformat 'musl ${Version}\n' musl
  ;;
erlang)
  echo "Debian 12's erlang-base"
  ;;
esac
