# Runs in a node's jail.
# fill: takes all free space of the data's file system. What fallocate cannot reserve is written.
# empty: gives the space back, and syncs, so that a power failure right afterwards does not take it again.

ballast=/data/.schism-ballast
if [ "$1" = fill ]; then
  # New files only: the node may have put a link or a pipe in their place.
  [ -f "$ballast" ] && [ ! -L "$ballast" ] || rm -rf "$ballast"
  free=$(($(stat -f -c '%a * %S' /data)))
  if [ "$free" -gt 0 ]; then fallocate -l "$free" "$ballast" 2>/dev/null; fi
  dd if=/dev/zero of="$ballast-$$" bs=4k conv=excl 2>/dev/null
  exit 0
fi
[ -n "$(find /data -maxdepth 1 -name '.schism-ballast*')" ] || exit 0
rm -rf "$ballast"* && sync /data
