#!/usr/bin/env bash
# on_image.sh BOARD image|site|fleet|unattended [TEST...]: runs that NAME_test.py on the board's image, which firmware/build.sh has built with
# RINGLET_SIGNING_KEY. With only BOARD it installs what they need.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"
source "$root/toolchains/private_apt.sh"

export RINGLET_BOARD=${1:?usage: on_image.sh BOARD image|site|fleet|unattended [TEST...]} RINGLET_SIGNING_KEY=${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem}
export RINGLET_QEMU_10=$PWD/qemu-10/usr/bin/qemu-system-aarch64
need qemu-system-aarch64 qemu-system-arm
need cryptsetup cryptsetup-bin
need busybox busybox-static
if [ "$1" = x86-64 ]; then
  "$root/toolchains/install.sh" pc
  unpack hostapd usr/sbin/hostapd
  unpack iw sbin/iw
elif [ "$1" = raspberry-pi ] && [ ! -x "$RINGLET_QEMU_10" ]; then # only unpacked; it needs the same libraries as Debian 12's QEMU
  apt=$(dpkg --print-architecture)-backports
  private_apt_setup "$apt" bookworm-backports
  private_apt "$apt" download -qq qemu-system-arm
  dpkg -x qemu-system-arm_*.deb qemu-10
  rm qemu-system-arm_*.deb
fi
python_with "$here/../python/requirements.txt" python
[ $# -gt 1 ] || exit 0
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/$2_test.py" "${@:3}"
