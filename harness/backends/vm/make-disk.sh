# Turns the files of an image, in /mnt, into the read-only file system /out/disk. Runs in a container of the machine's image.
# Every byte that the machine reads changes its timing, so what differs between two builds of one image is removed first.
# disks.ts sets the variables in capitals. With KIND=machine, the disk has this container's own files, and the boot files are made too.
set -eu
export LC_ALL=C
time=1700000000
mkdir -p /out

make_boot_files() {
  version=$(ls usr/lib/modules)
  modules=usr/lib/modules/$version
  cp "boot/vmlinuz-$version" /out/kernel
  cp usr/share/seabios/bios-256k.bin /out/bios
  rm -rf boot/* var/lib/dpkg
  # Decompress and strip the kernel modules now, because the guest would need seconds to unpack and verify each one.
  rm -rf "$modules"/kernel/drivers/infiniband "$modules"/kernel/drivers/net/ethernet "$modules"/kernel/drivers/scsi
  find "$modules" -name '*.ko.xz' -exec xz -d {} +
  find "$modules" -name '*.ko' -exec strip -g -R .BTF {} +
  depmod "$version"
  printf %s "$HOLD_SOURCE" | as -o /tmp/hold.o
  ld -s -Ttext="$HOLD_ADDRESS" -o usr/bin/hold /tmp/hold.o

  mkdir -p /tmp/initrd/modules
  cp usr/bin/busybox /tmp/initrd/
  printf '#!/busybox sh\n%s' "$BOOT_SCRIPT" >/tmp/initrd/init
  chmod 755 /tmp/initrd/init
  nth=10
  for module in $(modprobe -S "$version" -a --show-depends nfit nd_pmem erofs overlay | awk '$1 == "insmod" && !seen[$2]++ { print $2 }'); do
    nth=$((nth + 1))
    cp "$module" "/tmp/initrd/modules/$nth.ko"
  done
  find /tmp/initrd -exec touch -d "@$time" {} +
  (cd /tmp/initrd && find . | sort | cpio -o -H newc --reproducible --quiet >/out/initrd)
}
if [ "$KIND" = machine ]; then
  cd /
  make_boot_files
  set -- --all-time -x -1 '--exclude-regex=^/?(proc|sys|dev|out|tmp|run|etc/hostname|etc/hosts|etc/mtab|etc/resolv.conf)$'
else
  cd /mnt
  # Remove the files that the engine adds to every container, because engines export them differently.
  rm -rf dev/* etc/mtab
  set -- --mkfs-time
fi

rm -rf .dockerenv etc/apt var/lib/apt var/cache/apt var/cache/debconf var/cache/ldconfig etc/shadow-
find var/log etc/machine-id etc/hostname etc/hosts etc/resolv.conf -type f -exec truncate -s 0 {} + 2>/dev/null || true
# Fix the date of the last password change, which is the day on which the image was built.
if [ -f etc/shadow ]; then sed -i -E 's/^([^:]*:[^:]*):[0-9]+:/\1:19000:/' etc/shadow; fi
# Reset all file times except those of Python sources, which Python would then compile again.
if [ "$KIND" = image ]; then find . ! -name '*.py' -exec touch -h -d "@$time" {} +; fi

mkfs.erofs --quiet -T "$time" "$@" -U 00000000-0000-0000-0000-000000000001 -E noinline_data /out/disk "$PWD"
ls /out/* | grep -v digest | xargs cat | b2sum -l 64 | cut -c 1-16 >/out/digest
