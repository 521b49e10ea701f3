#!/usr/bin/env bash
# previous_image.sh: prints the path of the QEMU image of release RINGLET_FROM (17eb2ff), which trusts RINGLET_SIGNING_KEY. The first call
# builds it from the git history with that release's own scripts, with its binary for 64-bit ARM; it then stays in build/cache/releases.
set -euo pipefail
# shellcheck source=toolchains/lib.sh
source "$(dirname "$0")/../../../toolchains/lib.sh"

release=${RINGLET_FROM:-17eb2ff}
key=$(realpath -m "${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem}")
"$root/toolchains/signing_key.sh" "$key" >&2
cache=$root/build/cache/releases
image=$cache/ringlet-$release-$(openssl pkey -in "$key" -pubout | sha256sum | cut -c1-12).img
checkout=$cache/image-source-$release

mkdir -p "$cache"
exec 8>"$cache/image-$release.lock"
flock 8
if [ ! -f "$image" ]; then
  git -C "$root" cat-file -e "$release^{commit}" 2>/dev/null || die "cannot build the image of release $release: the git history lacks it"
  [ -d "$checkout/.git" ] || git clone --quiet --shared --no-checkout "$root" "$checkout"
  git -C "$checkout" -c advice.detachedHead=false checkout --quiet --force "$release"
  RINGLET_BUILT="" RINGLET_SIGNING_KEY=$key "$checkout/firmware/build.sh" qemu-arm64 >&2
  mv "$checkout/build/firmware/ringlet-qemu-arm64.img" "$image"
  rm -rf "$checkout"
fi
say "$image"
