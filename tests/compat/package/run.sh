#!/usr/bin/env bash
# What toolchains/release.sh makes for this machine's architecture, installed where nothing else is. Needs root, for chroot.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"
source "$root/toolchains/private_apt.sh"

need mmdebstrap mmdebstrap
need strace strace
(cd "$root" && toolchains/release.sh "$(dpkg --print-architecture)")

if [ ! -d bare-debian ]; then
  rm -rf bare-debian.new
  mmdebstrap --quiet --variant=minbase --include=systemd --dpkgopt=force-unsafe-io bookworm bare-debian.new "$(debian_mirror)"
  mv bare-debian.new bare-debian
fi
RINGLET_BARE_DEBIAN=$PWD/bare-debian python3 "$here/package_test.py"
