#!/bin/bash
# Usage: build-machine.sh FOLDER. Builds the kernel, initrd and disk of a machine with Debian's packages. It needs root
# on Debian 12, and does nothing twice. These variables describe the machine:
#   PROCESSOR     Debian's name for it
#   SOURCES       the text of apt's sources.list
#   PACKAGES      Debian packages
#   NPM_PACKAGES  Node, and the native code that the tests load
#   HOST_TOOLS    Debian packages to install on this host, such as QEMU
set -euo pipefail
machine=$1
here=$(cd "$(dirname "$0")" && pwd)
export DEBIAN_FRONTEND=noninteractive

read -ra tools <<<"$HOST_TOOLS cpio e2fsprogs kmod xz-utils"
read -ra debs <<<"$PACKAGES"
read -ra modules <<<"$NPM_PACKAGES"
if [[ $(dpkg-query -W -f '${db:Status-Status}\n' "${tools[@]}" 2>/dev/null | grep -cx installed) != "${#tools[@]}" ]]; then
  apt-get update -qq
  apt-get -o DPkg::Lock::Timeout=300 install -y -qq --no-install-recommends "${tools[@]}"
fi
[[ ! -e $machine/disk ]] || exit 0

root=$machine/root
rm -rf "$root" "$machine/early"
mkdir -p "$machine"/apt/{lists,archives}/partial "$root"/{usr/{bin,sbin,lib,lib64},dev,proc,sys,run,tmp,project,root}
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$root/$folder"; done

# apt gets a state of its own, so the host learns nothing of other processors and releases.
touch "$machine/apt/status"
echo "$SOURCES" >"$machine/apt/sources.list"
apt=(apt-get -qq -o "APT::Architecture=$PROCESSOR" -o "APT::Architectures::=$PROCESSOR" -o "Dir::State=$machine/apt"
  -o "Dir::State::status=$machine/apt/status" -o "Dir::Cache=$machine/apt"
  -o "Dir::Etc::sourcelist=$machine/apt/sources.list" -o Dir::Etc::sourceparts=-)
"${apt[@]}" update
"${apt[@]}" install -y --download-only --no-install-recommends "linux-image-$PROCESSOR" busybox-static \
  base-files base-passwd bash coreutils dash diffutils findutils grep libc-bin mawk mount procps sed util-linux \
  "${debs[@]}"
for package in "$machine"/apt/archives/*.deb; do
  dpkg-deb --fsys-tarfile "$package" | tar -x -C "$root" --keep-directory-symlink --exclude=./usr/share/{doc,man,locale}
done
npm install --prefix "$root" --force --ignore-scripts --no-audit --no-fund --no-bin-links "${modules[@]}"

# No script of a package has run, so this does what the tests need of them.
ln -s gcc "$root/usr/bin/cc"
ln -s mawk "$root/usr/bin/awk"
for tool in iptables ip6tables; do ln -s xtables-nft-multi "$root/usr/sbin/$tool"; done
mv "$root"/node_modules/node-linux-*/bin/node "$root/usr/bin/"
for file in passwd group; do cp "$root/usr/share/base-passwd/$file.master" "$root/etc/$file"; done
echo '127.0.0.1 localhost' >"$root/etc/hosts"
# Python would spend seconds of each start on compiling its library. The result is the same on every processor.
if [[ -x /usr/bin/python3.11 && -d $root/usr/lib/python3.11 ]]; then
  /usr/bin/python3.11 -m compileall -qq -s "$root" -p / "$root/usr/lib/python3.11" || true
fi

version=$(ls "$root/lib/modules")
depmod -b "$root" "$version"
mkdir -p "$machine"/early/{bin,dev,modules,root}
for module in virtio_pci virtio_blk crc32c_generic ext4 9pnet_virtio 9p overlay veth unix_diag; do
  # Newer kernels have some of these built in, or no longer have them.
  modprobe -q -d "$root" -S "$version" --show-depends "$module" || true
done | awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r file; do
  name=$(basename "$file" .xz)
  xzcat -f "$file" >"$machine/early/modules/$name"
  echo "$name" >>"$machine/early/modules/order"
done
cp "$root/bin/busybox" "$machine/early/bin/"
install "$here/init.sh" "$machine/early/init"
(cd "$machine/early" && find . | cpio -o -H newc --quiet) >"$machine/initrd"
kernel=$root/boot/vmlinuz-$version
[[ -e $kernel ]] || kernel=$root/usr/lib/modules/$version/vmlinuz
mv "$kernel" "$machine/kernel"

mke2fs -q -F -t ext4 -O ^has_journal -d "$root" "$machine/unfinished" 6G
mv "$machine/unfinished" "$machine/disk"
rm -rf "$root" "$machine/early" "$machine/apt"
