# Sourced by sysroot.sh and release.sh: which mbedTLS a sysroot gets.
#
# Debian's stable suite receives the library's fixes late, so the newest 3.6 of that suite and the next one is taken. If the next suite
# cannot be read or has left 3.6, the stable version builds with a warning, but cannot be released.
# shellcheck disable=SC2154  # lib.sh sets root

mbedtls_suite=${RINGLET_MBEDTLS_SUITE:-forky}
mbedtls_oldest=3.6.7

# Each takes a sysroot.
mbedtls_version() { sed -n 's/^#define MBEDTLS_VERSION_STRING  *"\(.*\)"/\1/p' "$1/usr/include/mbedtls/build_info.h"; }
has_current_mbedtls() { dpkg --compare-versions "$(mbedtls_version "$1")" ge "$mbedtls_oldest"; }
warn_of_old_mbedtls() {
  has_current_mbedtls "$1" || say "warning: this build uses mbedTLS $(mbedtls_version "$1"), because Debian's suite $mbedtls_suite did not supply" \
    "$mbedtls_oldest or a later 3.6. It lacks security fixes, and cannot reach servers that have an RSA key and only TLS 1.2." \
    "Delete build/sysroot to try again." >&2
}

# Reads the output of `apt-cache madison`, which lists the newest version first.
suite_of_newest_mbedtls() { awk '$3 ~ /^3\.6\./ && !seen++ { sub("(-security)?/.*", "", $6); print $6 }'; }

libraries_of() { dirname "$1"/usr/lib/*-linux-*/libmbedtls.a; }
clang_for() { clang-19 --target="$(basename "$(libraries_of "$1")")" --sysroot="$1" "${@:2}"; }

# An archive of a newer suite may call functions that the sysroot's C library lacks.
mbedtls_links() {
  clang_for "$1" -static -fuse-ld=lld -o /dev/null -x c - -Wl,--whole-archive -lmbedtls -lmbedx509 -lmbedcrypto -Wl,--no-whole-archive \
    <<<'int main(void) { return 0; }'
}

# compile_mbedtls SYSROOT ARCH: replaces each object of the archives with one from Debian's source package. The installed headers hold
# Debian's configuration.
compile_mbedtls() (
  version=$(awk '$1 == "libmbedtls-dev" { split($2, part, "_"); sub(/\+b[0-9]+$/, "", part[2]); print part[2] }' "$1/.packages")
  say "sysroot: compiling mbedTLS $version, because Debian's archives of it do not link"
  command -v dpkg-source >/dev/null || install_packages dpkg-dev
  private_apt_setup "$2-source" "$(awk '$1 == "libmbedtls-dev" { print $4 }' "$1/.packages")"
  sed -i 's/^deb /deb-src /' "$root/build/apt/$2-source/etc/sources.list"
  private_apt "$2-source" update -qq
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work" || exit
  private_apt "$2-source" source -qq "mbedtls=$version" >/dev/null
  cd mbedtls-*/library || exit
  for archive in "$(libraries_of "$1")"/libmbed{tls,x509,crypto}.a; do
    mapfile -t objects < <(llvm-ar-19 t "$archive")
    for object in "${objects[@]}"; do
      clang_for "$1" -O2 -fPIE -fstack-protector-strong -fasynchronous-unwind-tables -D_FORTIFY_SOURCE=2 -D_FILE_OFFSET_BITS=64 -D_TIME_BITS=64 \
        -I. -c "${object%.o}" -o "$object"
    done
    llvm-ar-19 r "$archive" "${objects[@]}"
  done
  mbedtls_links "$1"
)
