#!/bin/sh
# Usage: build.sh OUTPUT_FOLDER [FLAGS FOR THE SUPERVISOR]. Builds the supervisor and the two libraries that its process
# trees load.
set -eu
output=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")"
compile="${CC:-cc} -std=gnu11 -Wall -Wextra -Wno-missing-field-initializers -Werror=implicit-function-declaration"
case $(${CC:-cc} -dumpmachine) in
  aarch64*) processor=processor/arm64 ;;
  *) processor=processor/x86-64 ;;
esac
library="$compile -O2 -fPIC -shared -nostdlib -fno-stack-protector -Wl,--build-id=none"

$library -o "$output/vdso.so" guest/vdso.c $processor.ld -Wl,-T,guest/vdso.ld,--hash-style=both,-soname=linux-vdso.so.1
$library -o "$output/preload.so" guest/preload.c
# The supervisor reads the memory of programs that it does not trust.
hardened="$compile -O1 -iquote . -fPIE -fstack-protector-strong -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2"
# Each layer is one translation unit, which saves a third of the time of a user's first run.
units=$(mktemp -d "$output/units.XXXXXX")
for source in $(ls */*.c | grep -v -e guest/ -e processor/) processor/memory.c $processor*.c; do
  echo "#include \"$source\"" >>"$units/${source%/*}.c"
done
$hardened -pipe -pie -Wl,-z,relro,-z,now -include base/base.h "$@" -o "$output/supervisor" ./*.c "$units"/*.c
rm -r "$units"
