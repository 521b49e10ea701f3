#!/usr/bin/env bash
# build.sh RELEASE: prints the path of the binary of a release in releases.txt: the published one if unpack.sh finds it. Otherwise the
# first call builds it from the git history with that release's own toolchain scripts, which takes minutes, into build/cache/releases.
#
# Exit codes: 0 done, 1 the build failed, 2 wrong usage, 3 the history lacks the release (a shallow clone or a source archive).
set -euo pipefail
# shellcheck source=toolchains/lib.sh
source "$(dirname "$0")/../../../toolchains/lib.sh"

list=$root/tests/compat/releases/releases.txt
release=${1:-}
commit=$(lines_of "$list" | awk -v name="$release" '$1 == name {print $2}')
if [ $# -ne 1 ] || [ -z "$commit" ]; then
  say "usage: build.sh RELEASE, where RELEASE is one of: $(lines_of "$list" | cut -d' ' -f1 | xargs)" >&2
  exit 2
fi

cache=$root/build/cache/releases
binary=$("$root/tests/compat/releases/unpack.sh" "$release")
binary=${binary:-$cache/ringlet-$release}
checkout=$cache/source-$release

build_release() {
  if ! git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null; then
    say "Cannot build release $release: the git history of this checkout lacks commit $commit." \
      "Run 'git fetch --unshallow' or use a full clone, or put the release's binary at $binary."
    exit 3
  fi
  say "building release $release in $checkout"
  # The release gets a repository of its own, because its build asks git for the commit that --version prints.
  [ -d "$checkout/.git" ] || git clone --quiet --shared --no-checkout "$root" "$checkout"
  git -C "$checkout" -c advice.detachedHead=false checkout --quiet --force "$commit"
  RINGLET_BUILT="" "$checkout/toolchains/build.sh" release ringlet
  cp "$checkout/build/release/ringlet" "$binary.new"
  mv "$binary.new" "$binary"
  rm -rf "$checkout"
}

if [ ! -x "$binary" ]; then
  mkdir -p "$cache"
  exec 8>"$cache/$release.lock"
  flock 8
  [ -x "$binary" ] || build_release >&2
fi
say "$binary"
