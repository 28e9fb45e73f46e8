# Usage: make-jail.sh JAIL. Creates a chroot for programs that open a node's files, and JAIL/enter, which runs a command
# in it.
#
# A malicious node can put devices, or symlinks to /proc/PID/root, into its data folder at any moment. So the agent
# never opens those paths from its own root. The jail contains only the node's data (/data), its copy (/copy) and the
# agent's programs, read-only. It has no /proc, devices in the data do not work, and commands keep only the capabilities
# for file access.

set -e
jail=$1
mkdir -p "$jail/data" "$jail/copy" "$jail/usr" "$jail/dev"
for link in /bin /sbin /lib /lib64; do [ ! -L "$link" ] || cp -P "$link" "$jail/"; done
touch "$jail/dev/null" "$jail/dev/zero"
cat > "$jail/enter" <<END
#!/bin/sh
exec chroot "$jail" setpriv --no-new-privs --bounding-set=-all,+dac_override,+fowner,+chown,+fsetid,+mknod -- "\$@"
END
chmod +x "$jail/enter"

mount --bind "$jail/copy" "$jail/copy"
mount --rbind "$jail" "$jail"
mount --bind /usr "$jail/usr"
for device in null zero; do mount --bind "/dev/$device" "$jail/dev/$device"; done
mount -o remount,bind,nodev,nosuid,noexec "$jail/copy"
# Restrict a plain volume, which the engine has already mounted. A per-node file system is mounted later, with nodev.
if mountpoint -q "$jail/data"; then mount -o remount,bind,nodev,nosuid,noexec "$jail/data"; fi
mount -o remount,bind,ro "$jail/usr"
mount -o remount,bind,ro "$jail"
