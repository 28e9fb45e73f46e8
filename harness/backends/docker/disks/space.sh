# Runs in a node's jail. "fill" takes all free space with ballast files: first with fallocate, and the rest with dd.
# "empty" deletes the ballast and syncs, so that a power failure right afterwards does not bring it back.

ballast=/data/.schism-ballast
if [ "$1" = fill ]; then
  # Remove anything but a regular file under this name, because the node may have put a symlink or a pipe there.
  [ -f "$ballast" ] && [ ! -L "$ballast" ] || rm -rf "$ballast"
  free=$(($(stat -f -c '%a * %S' /data)))
  if [ "$free" -gt 0 ]; then fallocate -l "$free" "$ballast" 2>/dev/null; fi
  dd if=/dev/zero of="$ballast-$$" bs=4k conv=excl 2>/dev/null
  exit 0
fi
[ -n "$(find /data -maxdepth 1 -name '.schism-ballast*')" ] || exit 0
rm -rf "$ballast"* && sync /data
