#!/usr/bin/env bash
# unpack.sh RELEASE: prints the path of a release's published binary, unpacked into build/cache/releases. It comes from the file
# ringlet-RELEASE-ARCHITECTURE.xz in the folder RINGLET_RELEASES (../shared/data/releases). Without that file, it prints nothing.
set -euo pipefail
# shellcheck source=toolchains/lib.sh
source "$(dirname "$0")/../../../toolchains/lib.sh"

release=${1:?usage: unpack.sh RELEASE}
packed=${RINGLET_RELEASES:-$root/../shared/data/releases}/ringlet-$release-$(dpkg --print-architecture).xz
[ -f "$packed" ] || exit 0

binary=$root/build/cache/releases/published-$release-$(sha256sum <"$packed" | cut -c1-12)
if [ ! -x "$binary" ]; then
  mkdir -p "$(dirname "$binary")"
  trap 'rm -f "$binary.$$"' EXIT
  xz --decompress --stdout "$packed" >"$binary.$$"
  chmod +x "$binary.$$"
  [[ $("$binary.$$" --version) == *"commit $release"* ]] || die "$packed is not the binary of release $release"
  mv "$binary.$$" "$binary"
fi
say "$binary"
