# Starts the container engine and schism's controller, and switches the machine off when the controller ends.
export PATH=/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8
mkdir -p /dev/pts /dev/shm /var/lib/docker
mount -t devpts pts /dev/pts
mount -t tmpfs shm /dev/shm
mount -t tmpfs run /run
mount -t cgroup2 cgroup /sys/fs/cgroup
ln -s /proc/self/fd /dev/fd
mkfs.ext4 -q -O ^has_journal,^metadata_csum,uninit_bg -E nodiscard,lazy_itable_init -N 200000 /dev/disk1
mount -o noatime,noinit_itable /dev/disk1 /var/lib/docker
ip link set lo up
hostname machine
ulimit -n 524288
echo '127.0.0.1 localhost machine' >/etc/hosts
# Load the kernel modules for faults now, so that a run does not have to wait for them.
modprobe -a bridge veth loop nf_tables nft_numgen nft_reject_inet sch_netem sch_prio cls_u32 tcp_diag

# Let timers fire up to 0.5 ms late. Go's runtime sleeps for 20 µs at a time, and every wake-up is costly to emulate.
echo 500000 >/proc/self/timerslack_ns

# The machine has no network device, so containers need no firewall. crun starts them several times faster than runc.
dockerd --storage-driver overlay2 --bridge none --iptables=false --userland-proxy=false --seccomp-profile unconfined \
  --add-runtime crun=/usr/bin/crun --default-runtime crun --log-level error &
perl -MIO::Socket::UNIX -e '
  my $engine;
  for (1 .. 300) { last if $engine = IO::Socket::UNIX->new("/run/docker.sock"); select undef, undef, undef, 0.1 }
  print $engine "GET /_ping HTTP/1.0\r\n\r\n";
  <$engine> or die "the container engine did not start"' || busybox poweroff -f
# Reads Node into the page cache.
node -e 0

# The host takes the base snapshot here. Each system resumes from it, with its own images and its own files in the mailbox.
hold
tar -xmf /dev/disk0

# Under emulation, compiling optimized code costs more than it saves in a short run. All functions are parsed before the snapshot.
NO_COLOR=1 UV_THREADPOOL_SIZE=1 node --expose-gc --single-threaded --no-opt --no-sparkplug --no-flush-bytecode --liftoff-only \
  --no-lazy --min-semi-space-size=16 --no-memory-reducer /schism/guest.mjs
busybox poweroff -f
