# Sourced by sysroot.sh and release.sh: chooses a source archive of mbedTLS, and compiles it into a sysroot.
#
# The first of these that compiles and passes a handshake is taken:
#   1. the archive that RINGLET_MBEDTLS_SOURCE names. If that one fails, so does the build;
#   2. a supported version above the pinned one, from a source list that apt has verified;
#   3. the pinned archive, which its hash alone verifies;
#   4. an older 3.6 from such a list. That build warns, and cannot be released.
# A cross build cannot run the handshake, so it takes the archive that the host's sysroot has taken.
# shellcheck disable=SC2154  # lib.sh sets root, and sysroot.sh sets debs

mbedtls_pinned=3.6.7
mbedtls_pinned_sha256=a7e8bcbec0e6f761b4af24f25677626b35f762f68eef79c08677a363212d11f6
# By their roles, so that a new Debian release needs no change here.
mbedtls_suites=${RINGLET_MBEDTLS_SUITE:-oldstable oldstable-security stable stable-security testing}
# Later builds keep the owner's archive without the variable, so that none falls back unnoticed.
mbedtls_own=$root/build/mbedtls-source

# Each takes a sysroot.
mbedtls_version() { sed -n 's/^#define MBEDTLS_VERSION_STRING  *"\(.*\)"/\1/p' "$1/usr/include/mbedtls/build_info.h"; }
has_current_mbedtls() { is_supported_mbedtls "$(mbedtls_version "$1")" && dpkg --compare-versions "$(mbedtls_version "$1")" ge "$mbedtls_pinned"; }
warn_of_old_mbedtls() {
  has_current_mbedtls "$1" || say "warning: this build uses mbedTLS $(mbedtls_version "$1"), which lacks security fixes or long-term support." \
    "Set RINGLET_MBEDTLS_SOURCE to the archive of a 3.6 from $mbedtls_pinned on, or of a 4.1 from 4.1.2 on (SECURITY.md)." >&2
}

is_supported_mbedtls() { [[ $1 =~ ^3\.6\.[0-9]+$ || ($1 =~ ^4\.1\.([0-9]+)$ && ${BASH_REMATCH[1]} -ge 2) ]]; }
version_in_archive() { cmake -E tar tf "$1" | sed -nE '1s|^(\./)?mbedtls-(mbedtls-)?([0-9.]+)/.*|\3|p'; }

# Reads `apt-cache showsrc`, and prints "version sha256 path" of each supported upstream archive, the newest first.
supported_archives() {
  local version rest
  awk -v RS= '{
    for (i = 1; i <= NF; i++) {
      if ($i == "Directory:") directory = $(i + 1)
      if (length($i) == 64 && $(i + 2) ~ /^mbedtls_[0-9.]+\.orig\.tar\.[a-z0-9]+$/) { sha256 = $i; file = $(i + 2) }
    }
    version = file; sub(/^mbedtls_/, "", version); sub(/\.orig.*/, "", version)
    if (file != "") print version, sha256, directory "/" file
    file = ""
  }' | sort -uVr | while read -r version rest; do
    if is_supported_mbedtls "$version"; then say "$version $rest"; fi
  done
}

# The same for the mirror. apt leaves out a suite that is missing, expired or wrongly signed, and the others still count.
listed_archives() {
  local home=$root/build/apt/amd64-source suites
  read -ra suites <<<"$mbedtls_suites"
  rm -rf "$home"
  private_apt_configure amd64-source "${suites[@]}"
  sed -i 's/^deb /deb-src /' "$home/etc/sources.list"
  private_apt amd64-source update -qq --error-on=any 2>"$home/errors" ||
    say "sysroot: some source lists could not be verified, so a newer mbedTLS may be missed ($home/errors)" >&2
  { private_apt_cache amd64-source showsrc mbedtls 2>/dev/null || true; } | supported_archives
}

# Prints all candidates like that, in the order of preference.
mbedtls_candidates() {
  say "$mbedtls_pinned $mbedtls_pinned_sha256 pool/main/m/mbedtls/mbedtls_$mbedtls_pinned.orig.tar.bz2" |
    cat - <(listed_archives | awk -v pinned="$mbedtls_pinned" '$1 != pinned') | sort -Vr
}

# fetch_archive SHA256 PATH: prints the name of that file of the mirror in the cache.
fetch_archive() {
  local file=$debs/${2##*/} mirror
  if [ ! -f "$file" ] || [ "$(sha256_of "$file")" != "$1" ]; then
    rm -f "$file"
    mirror=$(debian_mirror) || return
    [[ $2 != pool/updates/* ]] || mirror=$(security_mirror "$mirror")
    /usr/lib/apt/apt-helper -qq -o APT::Sandbox::User="$(id -un)" download-file "${mirror%/}/$2" "$file" "SHA256:$1" >&2 || return
  fi
  [ "$(sha256_of "$file")" = "$1" ] && say "$file"
}

# build_mbedtls SYSROOT ARCHIVE WORK: installs the library under WORK/installed. Its caller tests the result, which switches `set -e` off.
build_mbedtls() {
  local sysroot=$1 work=$3 triplet option flags
  triplet=$(basename "$(dirname "$sysroot"/usr/lib/*-linux-*/libc.a)")
  flags=(--target="$triplet" --sysroot="$sysroot" -O2 -fPIE -fstack-protector-strong -fasynchronous-unwind-tables -ffunction-sections
    -fdata-sections -D_FORTIFY_SOURCE=2 -D_FILE_OFFSET_BITS=64 -D_TIME_BITS=64 "-ffile-prefix-map=$work/=")
  [[ $triplet != arm-* ]] || flags+=(-mthumb)
  (cd "$work" && cmake -E tar xf "$2" && mv mbedtls-* source) || return
  # PSA need not copy its arguments, because they are not shared with another process.
  for option in MBEDTLS_THREADING_C MBEDTLS_THREADING_PTHREAD MBEDTLS_PSA_ASSUME_EXCLUSIVE_BUFFERS; do
    find "$work/source" \( -path '*/include/mbedtls/mbedtls_config.h' -o -path '*/include/psa/crypto_config.h' \) \
      -exec sed -i -E "s|^// ?(#define $option)\$|\1|" {} + || return
  done
  cmake -S "$work/source" -B "$work/build" -G Ninja -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_C_COMPILER=clang-19 -DCMAKE_C_FLAGS="${flags[*]}" \
    -DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld -DCMAKE_AR="$(command -v llvm-ar-19)" -DCMAKE_RANLIB="$(command -v llvm-ranlib-19)" \
    -DCMAKE_BUILD_TYPE=None -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_INSTALL_LIBDIR="lib/$triplet" -DENABLE_PROGRAMS=OFF -DENABLE_TESTING=OFF \
    -DGEN_FILES=OFF -DMBEDTLS_FATAL_WARNINGS=OFF -DTF_PSA_CRYPTO_FATAL_WARNINGS=OFF || return
  DESTDIR=$work/installed ninja -C "$work/build" -j "${JOBS:-$(nproc)}" install || return
  clang-19 "${flags[@]}" -static -fuse-ld=lld -I "$work/installed/usr/include" -L "$work/installed/usr/lib/$triplet" \
    "$root/toolchains/mbedtls_handshake.c" -lmbedtls -lmbedx509 -lmbedcrypto -o "$work/handshake"
}

# add_mbedtls SYSROOT ARCH ARCHIVE: fails without changing the sysroot unless the archive builds and, for the host, passes a handshake.
add_mbedtls() (
  sha256=$(sha256_of "$3")
  built=$debs/mbedtls-$2-$({ say "$sha256" && declare -f build_mbedtls && clang-19 --version && grep '^libc6-dev ' "$1/.packages" &&
    cat "$root/toolchains/mbedtls_handshake.c"; } | sha256sum | cut -c1-32).tar
  if [ ! -f "$built" ]; then
    say "sysroot: compiling mbedTLS $(version_in_archive "$3") for $2" >&2
    work=$(mktemp -d) log=$root/build/mbedtls-$2.log
    trap 'rm -rf "$work"' EXIT
    if ! { build_mbedtls "$1" "$3" "$work" && { [ "$2" != "$(arch_of release)" ] || timeout 120 "$work/handshake"; }; } >"$log" 2>&1; then
      die "sysroot: $3 does not build, or fails a handshake: see $log"
    fi
    tar -C "$work/installed" -cf "$built.new" usr && mv "$built.new" "$built" || exit
  fi
  tar -C "$1" -xmf "$built" || exit
  say "mbedtls mbedtls_$(mbedtls_version "$1")_source $sha256 upstream" >>"$1/.packages"
  cp "$3" "$1/.mbedtls-source" # for cross builds
)

# Copies the archive that RINGLET_MBEDTLS_SOURCE names, and prints the hash of the owner's archive, if there is one.
note_own_mbedtls() {
  if [ -n "${RINGLET_MBEDTLS_SOURCE:-}" ]; then
    [ -n "$(version_in_archive "$RINGLET_MBEDTLS_SOURCE")" ] ||
      die "RINGLET_MBEDTLS_SOURCE: $RINGLET_MBEDTLS_SOURCE is no release of mbedTLS: give the full path of its mbedtls-VERSION.tar.bz2"
    cmp -s "$RINGLET_MBEDTLS_SOURCE" "$mbedtls_own" || cp "$RINGLET_MBEDTLS_SOURCE" "$mbedtls_own"
  fi
  [ ! -f "$mbedtls_own" ] || sha256_of "$mbedtls_own"
}

# install_mbedtls SYSROOT ARCH
install_mbedtls() {
  local host version sha256 path archive candidates
  host=$(arch_of release)
  if [ "$2" != "$host" ]; then
    add_mbedtls "$1" "$2" "$root/build/sysroot/$host/.mbedtls-source"
    return
  fi
  if [ -f "$mbedtls_own" ]; then
    say "sysroot: using your archive of mbedTLS, with the SHA-256 $(sha256_of "$mbedtls_own"). Delete $mbedtls_own to stop that." >&2
    add_mbedtls "$1" "$2" "$mbedtls_own"
    return
  fi
  candidates=$(mbedtls_candidates)
  while read -r version sha256 path; do
    if archive=$(fetch_archive "$sha256" "$path" </dev/null) && add_mbedtls "$1" "$2" "$archive" </dev/null; then
      [ "$version" = "$mbedtls_pinned" ] || say "sysroot: using mbedTLS $version instead of the pinned $mbedtls_pinned" >&2
      return
    fi
    say "sysroot: mbedTLS $version cannot be used" >&2
  done <<<"$candidates"
  die "sysroot: the mirror has no usable mbedTLS: set RINGLET_MBEDTLS_SOURCE to its release archive (SECURITY.md)"
}
