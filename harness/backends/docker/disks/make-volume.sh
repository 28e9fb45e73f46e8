# JAIL SIZE OPTIONS: makes an ext4 file system in JAIL.img, mounts it on JAIL/data and prints its loop device.

set -e
folder=$1/data; image=$1.img
truncate -s "$2" "$image"
mkfs.ext4 -q -F -m 0 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "$image"
# Remove lost+found, because the engine copies an image's files into a volume only if the volume is empty.
debugfs -w -R 'rmdir lost+found' "$image" 2>/dev/null
[ -c /dev/loop-control ] || mknod /dev/loop-control c 10 237 2>/dev/null || true

# Retry, because another process may take the free loop device first. The container's /dev has no loop devices, so
# create the device files for the free one and the next four.
for try in $(seq 20); do
  free=$(perl -e 'open(my $c, "+<", "/dev/loop-control") or die "/dev/loop-control: $!\n";
    my $n = ioctl($c, 0x4C82, 0) or die "no free loop device: $!\n"; print $n + 0')
  for number in $(seq "$free" $((free + 4))); do
    [ -b "/dev/loop$number" ] || mknod "/dev/loop$number" b 7 "$number" 2>/dev/null || true
  done
  if said=$(mount -t ext4 -o "loop,$3" "$image" "$folder" 2>&1); then
    findmnt -no SOURCE "$folder"
    exit 0
  fi
  sleep 0.05
done
echo "$said" >&2
exit 1
