#!/bin/sh
# Usage: build.sh OUTPUT_FOLDER [FLAGS FOR THE SUPERVISOR]. Builds the supervisor and the two libraries that its process trees load.
set -eu
output=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")"
compile="${CC:-cc} -std=gnu11 -Wall -Wextra -Wno-missing-field-initializers"
case $(${CC:-cc} -dumpmachine) in
  aarch64*) processor=processors/arm64 ;;
  *) processor=processors/x86-64 ;;
esac
library="$compile -O2 -fPIC -shared -nostdlib -fno-stack-protector -Wl,--build-id=none"

$library -o "$output/vdso.so" guest/vdso.c $processor.ld -Wl,-T,guest/vdso.ld,--hash-style=both,-soname=linux-vdso.so.1
$library -o "$output/preload.so" guest/preload.c
$compile -O1 "$@" -o "$output/supervisor" ./*.c snapshot/*.c $processor*.c
