# limit JAIL PID BYTES: limits the disk of a node's control group to so many bytes a second; 0 lifts the limit.
# measure JAIL PID BYTES: writes so many bytes in the node's control group, past the page cache; prints dd's summary.
# count JAIL PID: prints the bytes that the control group has read from that disk, and written to it.
# PID is the node's process. Control groups have blkio.throttle files in version 1, and io.max in version 2.

set -e
path=$(sed -nE 's/^[0-9]+:([a-z_,]*,)?blkio(,[a-z_,]*)?://p' "/proc/$3/cgroup")
if [ -n "$path" ]; then
  group=/host/cgroup/blkio$path
else
  group=/host/cgroup$(sed -n 's/^0:://p' "/proc/$3/cgroup")
fi
# The agent gets the control groups read-only. Since Docker 25, that includes each hierarchy of version 1.
[ -w "$group/cgroup.procs" ] || mount -o remount,bind,rw "$(findmnt -no TARGET -T "$group" | tail -1)"

if [ "$1" = measure ]; then
  echo $$ > "$group/cgroup.procs"
  file=/data/.schism-rate-$$
  trap '"$2/enter" rm -f "$file"' EXIT
  LC_ALL=C "$2/enter" dd if=/dev/zero of="$file" bs=8k count=$(($4 / 8192)) oflag=direct conv=excl 2>&1 | tail -1
  exit
fi

# Find the disk that holds the data. For a partition, use its parent disk, because only whole disks can be throttled.
device=$(findmnt -no MAJ:MIN -T "$2/data" | tail -1 | tr -d ' ')
# Look the device up in /sys/class/block, because Podman hides /sys/dev/block.
folder=$(grep -lx "$device" /sys/class/block/*/dev | sed 's,/dev$,,')
if [ -z "$folder" ]; then
  echo "the data folder's file system has no block device of its own" >&2
  exit 1
fi
[ ! -e "$folder/partition" ] || device=$(cat "$folder/../dev")
if [ "$1" = count ]; then
  [ -n "$path" ] && file=blkio.throttle.io_service_bytes || file=io.stat
  exec perl -e '($device, $file) = @ARGV; open(F, "<", $file) or die "$file: $!\n"; $_ = join "", grep { /^$device / } <F>;
    printf "%d %d", /(?:Read |rbytes=)(\d+)/ ? $1 : 0, /(?:Write |wbytes=)(\d+)/ ? $1 : 0' "$device" "$group/$file"
elif [ -n "$path" ]; then
  for way in read write; do
    echo "$device $4" > "$group/blkio.throttle.$way"_bps_device
  done
else
  limit=$4
  [ "$limit" != 0 ] || limit=max
  echo "$device rbps=$limit wbps=$limit" > "$group/io.max"
fi
