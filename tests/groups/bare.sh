#!/usr/bin/env bash
# bare: the README's two commands on a clone of HEAD, as a user with sudo, in a Debian of each of RINGLET_SUITES that debootstrap has just made.
# RINGLET_BARE_CACHE names a compiler cache to start from; the printed times are those of a new user only without it.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"
# shellcheck source=toolchains/private_apt.sh
source toolchains/private_apt.sh

command -v debootstrap >/dev/null || install_packages debootstrap
mirror=$(debian_mirror)
readings=../shared/data/sensors.csv

# make_system SUITE FOLDER: of this machine, it gets only the way to reach the packages.
make_system() {
  local file
  as_root debootstrap --variant=minbase --include=sudo,ca-certificates "$1" "$2" "$mirror" >/dev/null
  for file in /etc/hosts /etc/pip.conf /usr/local/share/ca-certificates; do [ ! -e $file ] || as_root cp -rLT $file "$2$file"; done
  as_root chroot "$2" sh -ec 'update-ca-certificates >/dev/null; useradd --create-home --home-dir /tester tester
    printf "Defaults env_keep += \"*_proxy\"\ntester ALL=NOPASSWD: ALL\n" >/etc/sudoers.d/tester'
  git clone --quiet --no-hardlinks . "$2.clone"
  as_root mv "$2.clone" "$2/tester/ringlet"
  [ ! -f $readings ] || as_root cp $readings "$2/tester"
  [ -z "${RINGLET_BARE_CACHE:-}" ] || as_root cp -rT "$RINGLET_BARE_CACHE" "$2/tester/.ccache"
  as_root chroot "$2" chown -R tester: /tester
}

# as_tester FOLDER: its mounts and processes end with it.
as_tester() {
  as_root unshare --mount --pid --fork --kill-child sh -ec 'mount --bind "$0" "$0"; mount -t proc proc "$0/proc"
    mount --rbind /dev "$0/dev"; mount --rbind /sys "$0/sys"; exec chroot --userspec=tester:tester "$0" "$@"' "$1" \
    env -i HOME=/tester PATH=/usr/local/bin:/usr/bin:/bin PIP_CERT=/etc/ssl/certs/ca-certificates.crt \
    http_proxy="${http_proxy:-}" https_proxy="${https_proxy:-}" \
    /tester/ringlet/tests/compat/setup/new_user.sh "$(tests/compat/free_port.py)" "$(tests/compat/free_port.py)"
}

mkdir -p build/bare
for suite in ${RINGLET_SUITES:-bookworm trixie}; do
  say "== $suite"
  as_root rm -rf --one-file-system "build/bare/$suite"{,.clone}
  make_system "$suite" "$root/build/bare/$suite"
  run_counted as_tester "$root/build/bare/$suite"
done
[ "$failed" -gt 0 ] || as_root rm -rf --one-file-system build/bare
report
