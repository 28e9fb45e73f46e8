#!/bin/bash
# Runs a Docker engine in a QEMU virtual machine, as Docker Desktop does: it has its own kernel, clock and processor,
# and only its API is forwarded. The machine reaches no network; give it images with `docker save | docker load`.
#
#   bash scripts/virtual-engine.sh amd64|arm64 FOLDER PORT [QEMU ARGUMENT...]
#   DOCKER_HOST=tcp://127.0.0.1:PORT npx schism doctor
#
# The first start makes the machine in FOLDER from Debian packages. The script runs until it gets a signal; the console
# is in FOLDER/console.log. Without `-accel kvm -cpu host` the processor is emulated, and 10 to 30 times slower.
# Every user of this machine can reach the port, and is root in the virtual machine.
# Needs root, and: apt-get install mmdebstrap kmod cpio e2fsprogs qemu-system-x86 qemu-system-arm
set -euo pipefail

arch=${1:?amd64 or arm64} folder=${2:?a folder for the machine} port=${3:?a port on loopback}
shift 3
case $arch in
  amd64) qemu=(qemu-system-x86_64 -machine q35 -cpu max) console=ttyS0 ;;
  # Enable pointer authentication, as on Apple's processors, because the vDSO uses it. pauth-impdef selects QEMU's faster
  # algorithm.
  arm64) qemu=(qemu-system-aarch64 -machine virt -cpu max,pauth-impdef=on,sve=off,sme=off) console=ttyAMA0 ;;
  *) echo "architecture: found $arch, expected amd64 or arm64" >&2; exit 254 ;;
esac

# Builds the root file system. Packages are only unpacked, because their install scripts would have to run on the guest's
# architecture.
make_root() {
  local packages=(base-files dash coreutils mount kmod busybox-static iproute2 iptables docker.io "linux-image-$arch")
  mmdebstrap --variant=extract --architectures="$arch" --include="${packages[*]}" trixie "$root"
  for name in bin sbin lib lib64; do [ -e "$root/$name" ] || ln -s "usr/$name" "$root/$name"; done
  ln -sf iptables-nft "$root/usr/sbin/iptables"
  ln -sf ip6tables-nft "$root/usr/sbin/ip6tables"
  echo 'root:x:0:0::/root:/bin/sh' > "$root/etc/passwd"
  echo 'root:x:0:' > "$root/etc/group"
  echo 'nameserver 10.0.2.3' > "$root/etc/resolv.conf"
  release=$(ls "$root/usr/lib/modules")
  depmod -b "$root" "$release"
  cp "$root/boot/vmlinuz-$release" "$folder/kernel"
  cat > "$root/init" <<'END'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroup /sys/fs/cgroup
mount -t tmpfs run /run
mkdir -p /dev/pts && mount -t devpts pts /dev/pts
modprobe -a virtio_net loop
ip link set lo up
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
ip route add default via 10.0.2.2
rm -rf /var/run/docker.pid /var/run/docker
# Start containerd separately: dockerd would wait only 15 s for it, which is too short under emulation.
containerd --log-level warn &
until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
exec tini-static -- dockerd --containerd /run/containerd/containerd.sock --host tcp://10.0.2.15:2375 --tls=false
END
  chmod +x "$root/init"
}

# Builds the initrd, which loads the disk drivers and mounts the root file system.
make_initrd() {
  local initrd=$folder/initrd.d count=10
  mkdir -p "$initrd"/{modules,dev,new}
  cp "$root/usr/bin/busybox" "$initrd"
  for module in $(modprobe -d "$root" -S "$release" -a --show-depends virtio_pci virtio_blk crc32c_generic ext4 |
    awk '$1 == "insmod" && !seen[$2]++ { print $2 }'); do
    count=$((count + 1))
    xz -dc "$module" > "$initrd/modules/$count.ko"
  done
  cat > "$initrd/init" <<'END'
#!/busybox sh
for module in /modules/*; do /busybox insmod "$module"; done
/busybox mount -t devtmpfs dev /dev
until [ -e /dev/vda ]; do /busybox sleep 0.1; done
/busybox mount -t ext4 /dev/vda /new
/busybox mount --move /dev /new/dev
exec /busybox switch_root /new /init
END
  chmod +x "$initrd/init"
  (cd "$initrd" && find . | cpio --quiet -o -H newc) > "$folder/initrd"
  rm -r "$initrd"
}

if [ ! -e "$folder/disk" ]; then
  root=$folder/root
  mkdir -p "$folder"
  make_root
  make_initrd
  mke2fs -q -t ext4 -d "$root" "$folder/disk" 16G
  rm -r "$root"
fi

exec "${qemu[@]}" -m 4G -nodefaults -display none -no-reboot -serial "file:$folder/console.log" \
  -kernel "$folder/kernel" -initrd "$folder/initrd" -append "console=$console panic=-1 quiet" \
  -drive "file=$folder/disk,format=raw,if=virtio,cache=unsafe" -device virtio-rng-pci \
  -netdev "user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:$port-:2375" -device virtio-net-pci,netdev=net,romfile= "$@"
