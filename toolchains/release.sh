#!/usr/bin/env bash
# release.sh [ARCH...]: builds what people install, for amd64, arm64 and armhf (or some of them), into build/dist.
#
# For each: a tarball, a Debian package, two container images (one is for test suites) and a symbol file. Beside them a Compose file,
# a StatefulSet, SHA256SUMS and its signature, made with the private key
# (PEM, P-256) that RINGLET_SIGNING_KEY names, or with one of this checkout. The same binaries make the same files, whenever they are packed;
# only signatures differ.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
source "$root/toolchains/mbedtls.sh"
cd "$root"

[ $# -gt 0 ] || set -- amd64 arm64 armhf
version=$(sed -n 's/^project(ringlet VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH
export LC_ALL=C.UTF-8 TZ=UTC
umask 022
dist=build/dist

# What this host can run says the man page and the rest: the words are the same in every build.
words() { build/release/ringlet "$@"; }

# deb_files ARCH PACKAGE: the files of one package of the sysroot, as a tar archive.
deb_files() {
  local debs=${RINGLET_DEBS:-${XDG_CACHE_HOME:-$HOME/.cache}/ringlet/debs}
  dpkg --fsys-tarfile "$debs/$(awk -v p="$2" '$1 == p {print $2}' "build/sysroot/$1/.packages")"
}

# licence_text ARCH PACKAGE: from mbedTLS's source, or from Debian's package, whose documents may be a link to those of another package.
licence_text() (
  if [ "$2" = mbedtls ]; then
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    cd "$work" && cmake -E tar xf "$root/build/sysroot/$1/.mbedtls-source" && cat mbedtls-*/LICENSE
  else
    owner=$(deb_files "$1" "$2" | tar -tv | awk -v path="./usr/share/doc/$2" '$6 == path && $7 == "->" {print $8}')
    deb_files "$1" "${owner:-$2}" | tar -xO "./usr/share/doc/${owner:-$2}/copyright"
  fi
)

# The licences of everything that ends up in the binary.
third_party_licenses() {
  local package name licence
  while IFS='|' read -r package name licence _; do
    read -r package <<<"$package"
    printf '==== %s: %s\n' "$(echo $name)" "$(echo $licence)"
    licence_text "$1" "$package" || die "the licence text of $package was not found: add the package that has it to toolchains/packages/sysroot.txt"
  done < <(lines_of toolchains/packages/components.txt && say 'ca-certificates | Mozilla CA certificates, in the package and the images | MPL-2.0')
}

# lay_out ARCH: everything that a tarball holds.
lay_out() {
  local into=$dist/ringlet-$version-$1
  rm -rf "$into"
  mkdir -p "$into/completions"
  cp "build/$(preset_of "$1")/ringlet" LICENSE README.md toolchains/release/ringlet.service "$into"
  words config --data /var/lib/ringlet >"$into/ringlet.toml"
  words man >"$into/ringlet.1"
  for shell in bash zsh fish; do words completion "$shell" >"$into/completions/$shell"; done
  third_party_licenses "$1" >"$into/third-party-licenses.txt"
  toolchains/sbom.sh "$(preset_of "$1")"
  cp "build/$(preset_of "$1")/ringlet.cdx.json" "$into"
}

pack() {
  local name=ringlet-$version-$1
  tar -C "$dist" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --format=ustar -c "$name" |
    gzip -9n >"$dist/$name.tar.gz"
  toolchains/release/deb.sh "$dist/$name" "$1" "$version" "$dist/ringlet_${version}_$1.deb"
  python3 toolchains/release/oci_image.py "$dist/$name/ringlet" <(ca_bundle "$1") "$1" "$version" "$SOURCE_DATE_EPOCH" "$dist/$name.oci.tar"
  python3 toolchains/release/oci_image.py "$dist/$name/ringlet" <(ca_bundle "$1") "$1" "$version" "$SOURCE_DATE_EPOCH" \
    "$dist/ringlet-for-tests-$version-$1.oci.tar" for-tests
  cp "build/$(preset_of "$1")/ringlet.symbols" "$dist/$name.symbols"
  rm -r "${dist:?}/$name"
}

sign() {
  local key=${RINGLET_SIGNING_KEY:-build/signing-key.pem}
  toolchains/signing_key.sh "$key"
  openssl pkey -in "$key" -pubout -out "$dist/signed-by.pem"
  openssl dgst -sha256 -sign "$key" -out "$dist/SHA256SUMS.sig" "$dist/SHA256SUMS"
}

for arch in "$@"; do preset_of "$arch" >/dev/null; done
toolchains/install.sh build release
for arch in "$@"; do
  toolchains/sysroot.sh "$arch"
  has_current_mbedtls "build/sysroot/$arch" || die "no release was made: it needs mbedTLS $mbedtls_pinned or a later 3.6, or 4.1.2 or a later 4.1"
done
rm -rf "$dist"
mkdir -p "$dist"
toolchains/build.sh release ringlet
for arch in "$@"; do
  toolchains/build.sh "$(preset_of "$arch")" ringlet
  lay_out "$arch"
  pack "$arch"
done
for file in ringlet-compose.yaml ringlet-kubernetes.yaml; do sed "s/ringlet:VERSION/ringlet:$version/" "toolchains/release/$file" >"$dist/$file"; done
(cd "$dist" && sha256sum ringlet[-_]* >SHA256SUMS)
sign
ls -l "$dist"
