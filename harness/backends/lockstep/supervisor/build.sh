#!/bin/sh
# Usage: build.sh OUTPUT_FOLDER [FLAGS FOR THE SUPERVISOR]. Builds the supervisor and the two libraries that its process trees load.
set -eu
output=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")"
compile="${CC:-cc} -std=gnu11 -Wall -Wextra -Wno-missing-field-initializers"
case $(${CC:-cc} -dumpmachine) in
  aarch64*) processor=processor/arm64 ;;
  *) processor=processor/x86-64 ;;
esac
library="$compile -O2 -fPIC -shared -nostdlib -fno-stack-protector -Wl,--build-id=none"

$library -o "$output/vdso.so" guest/vdso.c $processor.ld -Wl,-T,guest/vdso.ld,--hash-style=both,-soname=linux-vdso.so.1
$library -o "$output/preload.so" guest/preload.c
# Compiling the shared header only once saves a fifth of the time.
echo '#include "base/base.h"' >"$output/shared.h"
$compile -O1 -iquote . "$@" -x c-header "$output/shared.h" -o "$output/shared.h.gch"
$compile -O1 -pipe -iquote . -include "$output/shared.h" "$@" -o "$output/supervisor" \
  ./*.c $(ls ./*/*.c | grep -v -e /guest/ -e /processor/) processor/memory.c $processor*.c
rm "$output/shared.h" "$output/shared.h.gch"
