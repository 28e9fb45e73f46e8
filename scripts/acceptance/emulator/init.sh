#!/bin/busybox sh
# shellcheck shell=dash
# Process 1 of the emulated machine. It mounts the disk and the folders of the host, runs /job/run.sh, and turns the
# machine off.
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
while read -r module; do insmod "/modules/$module"; done </modules/order
mount -t ext4 -o noatime /dev/vda /root
mount --move /dev /root/dev
ln -s /proc/self/fd /root/dev/fd
mkdir /root/dev/pts /root/dev/shm
mount -t devpts pts /root/dev/pts
mount -t proc proc /root/proc
mount -t sysfs sys /root/sys
chmod 1777 /root/tmp
ip link set lo up

# The tests may write into the project, but the host's copy stays as it is.
mkdir -p /root/job /root/layers/host /root/layers/changes /root/layers/work
mount -t 9p -o trans=virtio,msize=512000,cache=loose,ro project /root/layers/host
mount -t overlay -o lowerdir=/root/layers/host,upperdir=/root/layers/changes,workdir=/root/layers/work project /root/project
mount -t 9p -o trans=virtio,msize=512000 job /root/job

cat >/root/main.sh <<'END'
export HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 NO_COLOR=1
cd /project; sh /job/run.sh </dev/null; busybox poweroff -f
END
[ -e /root/usr/lib/systemd/systemd ] || exec /bin/switch_root /root /bin/sh /main.sh

# systemd manages the control groups, as on most users' machines. It starts no other service.
printf '%s\n' '[Unit]' DefaultDependencies=no '[Service]' 'ExecStart=/bin/sh /main.sh' StandardOutput=tty \
  TasksMax=infinity >/root/etc/systemd/system/job.service
echo 0123456789abcdef0123456789abcdef >/root/etc/machine-id
exec /bin/switch_root /root /usr/lib/systemd/systemd --unit=job.service
