#!/usr/bin/env bash
# box.sh FOLDER DATA: runs the gateway's user space that lies in FOLDER/root, from its init on, until it is killed.
#
# Beside the root: `disk`, `a` and `b` stand for the card's parts, `arguments` for the kernel's, `console` is a pipe. The device DATA is its data
# partition. All namespaces are its own, and it may neither set this machine's clock or its kernel's settings, nor switch it off.
set -euo pipefail
cd "$1"
ip address flush dev eth0  # the network outlives a box, and a board begins without an address
mount --make-rprivate /
mount -t tmpfs none root/dev
for device in null zero random urandom tty; do
  touch "root/dev/$device"
  mount --bind "/dev/$device" "root/dev/$device"
done
for part in disk a b; do
  touch "root/dev/ringlet-$part"
  mount --bind "$part" "root/dev/ringlet-$part"
done
cp -a "$2" root/dev/
ln -s "$(basename "$2")" root/dev/ringlet-data
touch root/dev/console
mount --bind console root/dev/console
mount -t proc none root/proc
mount --bind -o ro root/proc/sys root/proc/sys
mount --bind arguments root/proc/cmdline
mount -t sysfs -o ro none root/sys
never=-sys_time,-sys_boot,-sys_module
exec setpriv "--bounding-set=$never" "--inh-caps=$never" chroot root /bin/busybox env -i PATH=/bin:/sbin HOME=/ /sbin/init <>console >&0 2>&1
