#!/usr/bin/env bash
# What toolchains/release.sh makes for this machine's architecture, installed where nothing else is. It uses sudo for chroot.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"
source "$root/toolchains/private_apt.sh"
source "$root/toolchains/mbedtls.sh"

has_current_mbedtls "$root/build/sysroot/$(arch_of release)" || exec echo "SKIPPED: the packages: the mirror has no current mbedTLS"
need mmdebstrap mmdebstrap
need strace strace
(cd "$root" && toolchains/release.sh "$(dpkg --print-architecture)")

if [ ! -d bare-debian ]; then
  as_root rm -rf bare-debian.new
  as_root mmdebstrap --quiet --variant=minbase --include=systemd --dpkgopt=force-unsafe-io bookworm bare-debian.new "$(debian_mirror)"
  mv bare-debian.new bare-debian
fi
as_root env RINGLET_BARE_DEBIAN="$PWD/bare-debian" python3 -B "$here/package_test.py"
