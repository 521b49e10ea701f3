#!/usr/bin/env bash
# build.sh PRESET [TARGET...]: installs what the preset needs, makes its sysroot, configures and builds (all targets by
# default), saying how far it is every few seconds. Everything that is already there is reused.
set -euo pipefail
source "$(dirname "$0")/lib.sh"

preset=${1:?usage: build.sh PRESET [TARGET...]}
shift

# tests/schedule.py names in RINGLET_BUILT what it has built for the running group, which must not wait for the next build's lock.
[[ $# -eq 0 || " ${RINGLET_BUILT:-} " != *" $preset:$(IFS=, && echo "$*") "* ]] || exit 0

groups=(build)
case $preset in asan | tsan | fuzz | training) groups+=(sanitizers) ;; esac
"$root/toolchains/install.sh" "${groups[@]}"

cd "$root"
mkdir -p build
exec 8>"build/$preset.lock"
flock 8 # two builds in one folder would corrupt it
log=build/configure-$preset.log
# Ninja runs CMake again when a source file or a CMake file changes. It does not watch the presets and the sysroot.
stamp=build/$preset/configured
arch=$(arch_of "$preset")
toolchains/sysroot.sh "$arch"
inputs() { sha256sum CMakePresets.json && pwd -P && cat "build/sysroot/$arch/.stamp"; }
if [ ! -f "$stamp" ] || [ "$(inputs 2>&1)" != "$(cat "$stamp")" ]; then
  cmake --preset "$preset" >"$log" 2>&1 || { tail -30 "$log" >&2; die "cmake --preset $preset failed: $root/$log"; }
  inputs >"$stamp"
fi
NINJA_STATUS="[%f/%t] " with_jemalloc ninja -C "build/$preset" -j "${JOBS:-$(nproc)}" "$@" 2>&1 | build_progress "building $preset"
