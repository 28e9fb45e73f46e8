# The first process of the machine. Names the disks /dev/disk0, /dev/disk1, … in the order of QEMU's arguments (mailbox,
# data, root, images), mounts the root, and unpacks init.sh from the mailbox. The kernel's command line sets $disks.
set -e
/busybox mkdir -p /proc /sys /dev /lower /memory /new
/busybox mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
for module in /modules/*; do insmod "$module"; done
until [ "$(ls /dev | grep -c pmem)" = "$disks" ]; do sleep 0.01; done
nth=0
for disk in $(for one in /sys/block/pmem*; do echo "$(($(cat "$one/device/resource"))) ${one##*/}"; done | sort -n | cut -d ' ' -f 2); do
  ln -s "$disk" "/dev/disk$nth"
  nth=$((nth + 1))
done
mount -t erofs -o ro /dev/disk2 /lower
mount -t tmpfs memory /memory
mkdir /memory/upper /memory/work
mount -t overlay -o lowerdir=/lower,upperdir=/memory/upper,workdir=/memory/work root /new
mkdir /new/dev /new/sys /new/proc /new/run /new/tmp
for folder in dev sys proc; do /busybox mount --move "/$folder" "/new/$folder"; done
exec /busybox switch_root /new /bin/sh -c 'tar -xmf /dev/disk0 && exec sh /init.sh'
