#!/usr/bin/env bash
# deb.sh FILES ARCH VERSION OUT.deb: a Debian package of what release.sh laid out in FILES. The same files make the same bytes.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"
files=$1 arch=$2 version=$3 out=$4

tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
put() { install -D -m "$1" "$files/$2" "$tree/$3"; }

put 755 ringlet usr/bin/ringlet
put 644 ringlet.toml etc/ringlet/ringlet.toml
put 644 ringlet.service lib/systemd/system/ringlet.service
put 644 ringlet.1 usr/share/man/man1/ringlet.1
put 644 completions/bash usr/share/bash-completion/completions/ringlet
put 644 completions/zsh usr/share/zsh/vendor-completions/_ringlet
put 644 completions/fish usr/share/fish/vendor_completions.d/ringlet.fish
put 644 LICENSE usr/share/doc/ringlet/copyright
for document in README.md third-party-licenses.txt ringlet.cdx.json; do put 644 "$document" "usr/share/doc/ringlet/$document"; done
# For a machine without the package ca-certificates, so that `dpkg -i` needs nothing else.
roots=$(ca_bundle "$arch")
install -D -m 644 <(say "$roots") "$tree/usr/share/ringlet/ca-certificates.crt"
gzip -9n "$tree/usr/share/man/man1/ringlet.1" "$tree/usr/share/doc/ringlet/third-party-licenses.txt"

mkdir "$tree/DEBIAN"
install -m 755 "$root"/toolchains/release/debian/* "$tree/DEBIAN/"
say /etc/ringlet/ringlet.toml >"$tree/DEBIAN/conffiles"
cat >"$tree/DEBIAN/control" <<CONTROL
Package: ringlet
Version: $version
Architecture: $arch
Maintainer: Ringlet <ringlet@localhost>
Installed-Size: $(du -sk --apparent-size "$tree" | cut -f1)
Depends: passwd, init-system-helpers
Recommends: ca-certificates
Section: database
Priority: optional
Description: store for sensor readings, and Cassandra-compatible database
 One static binary with storage engine, TLS, web console and command line.
 Cassandra's drivers and cqlsh work with it unmodified.
CONTROL
(cd "$tree" && find . -type f ! -path './DEBIAN/*' -printf '%P\0' | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
chmod 644 "$tree"/DEBIAN/{conffiles,control,md5sums}
find "$tree" -type d -exec chmod 755 {} +
dpkg-deb --root-owner-group -Zxz --build "$tree" "$out" >/dev/null
