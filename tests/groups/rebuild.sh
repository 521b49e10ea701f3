#!/usr/bin/env bash
# rebuild.sh [ARCH...]: the packages of HEAD build in another clone, build/twice, without the compiler cache. twice.sh compares them.
# Only twice.sh reads that clone, so this group can run in the background.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

read -ra architectures <<<"${RINGLET_ARCHITECTURES:-amd64 arm64 armhf}"
[ $# -gt 0 ] || set -- "${architectures[@]}"
second=$root/build/twice
[ -d "$second" ] || git clone --quiet "$root" "$second"
git -C "$second" fetch --quiet --tags "$root" HEAD
git -C "$second" checkout --quiet --detach FETCH_HEAD
if CCACHE_DISABLE=1 "$second/toolchains/release.sh" "$@"; then
  count 1 0
else
  say "FAILED: the packages do not build in $second"
  count 0 1
fi
report
