#!/usr/bin/env bash
# twice.sh [ARCH...]: what is released, made here and once more in another folder without the compiler cache, has the same bytes. With arm64 or amd64 the
# images, too. Only signatures differ, and so updates, which hold one. The checkout has to be clean.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

read -ra architectures <<<"${RINGLET_ARCHITECTURES:-amd64 arm64 armhf}"
[ $# -gt 0 ] || set -- "${architectures[@]}"
export RINGLET_SIGNING_KEY=${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem}
second=$root/build/twice
tests/groups/rebuild.sh "$@"
toolchains/release.sh "$@"

boards=()
[[ " $* " != *" arm64 "* ]] || boards=(qemu-arm64 raspberry-pi)
[[ " $* " != *" amd64 "* ]] || boards+=(x86-64)
for board in "${boards[@]}"; do
  firmware/build.sh "$board"
  CCACHE_DISABLE=1 "$second/firmware/build.sh" "$board"
done

files=(build/dist/ringlet[-_]*)
for board in "${boards[@]}"; do files+=("build/firmware/ringlet-$board.img"); done
for file in "${files[@]}"; do
  if cmp "$file" "$second/$file"; then count 1 0; else say "FAILED: $file is another one the second time"; count 0 1; fi
done
report
