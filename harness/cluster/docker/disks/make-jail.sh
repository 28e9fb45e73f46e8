# JAIL: makes the folder in which programs work on a node's files, and JAIL/enter, which runs a command there.
#
# A node decides what its data folder contains, also links to /proc/PID/root and devices, and can change that at any
# moment. So no path in it is ever opened from the agent's own root. In the jail, a path can only name the node's data
# (/data), its copy (/copy) or the agent's programs, which are read-only. There is no /proc, devices in the data do not
# work, and the command keeps only the rights that it needs for other users' files.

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
# The engine has mounted a plain volume by now. A file system of the node's own comes later, with nodev.
if mountpoint -q "$jail/data"; then mount -o remount,bind,nodev,nosuid,noexec "$jail/data"; fi
mount -o remount,bind,ro "$jail/usr"
mount -o remount,bind,ro "$jail"
