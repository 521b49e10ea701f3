# Sourced by the scripts of toolchains/ and tests/: where things are, and the few words they share.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
[[ :$PATH: == *:/usr/sbin:* ]] || PATH=$PATH:/usr/sbin:/sbin # an ordinary user's lacks depmod, mkfs and others

# The alarm for the size of the binary. tests/groups/binary.sh checks it, and firmware/build.sh checks that a slot has room for it.
binary_bytes_max=32000000

# arch_of PRESET and preset_of ARCH. A preset that names no architecture builds for the host's.
arch_of() { case $1 in aarch64) say arm64 ;; amd64 | armhf) say "$1" ;; *) dpkg --print-architecture ;; esac }
preset_of() {
  case $1 in
    "$(arch_of release)") say release ;;
    arm64) say aarch64 ;;
    amd64 | armhf) say "$1" ;;
    *) die "unknown architecture '$1': use amd64, arm64 or armhf" ;;
  esac
}

# ca_bundle ARCH: prints Mozilla's root certificates from that architecture's sysroot as one PEM file, for images that have no system.
ca_bundle() { ca_bundle_in "$root/build/sysroot/$1"; }
ca_bundle_in() {
  find "$1/usr/share/ca-certificates/mozilla" -name '*.crt' -print0 | LC_ALL=C sort -z | xargs -0 -r awk 1 | grep .
}

say() { printf '%s\n' "$*"; }
die() { printf '%s\n' "$*" >&2; exit 1; }

sha256_of() { sha256sum "$1" | cut -d' ' -f1; }

# Runs a command as root: as it is, or through sudo.
as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; return; fi
  command -v sudo >/dev/null || die "need root for: $* (run as root, or install sudo)"
  sudo "$@"
}

# install_packages PACKAGE...: from Debian. Scripts that run side by side take turns, since apt refuses a second one.
install_packages() {
  say "installing: $*"
  mkdir -p "$root/build"
  (
    flock 9
    as_root apt-get update -qq || say "apt-get update reported errors; going on with the lists there are"
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends -o DPkg::Lock::Timeout=600 "$@" \
      >/dev/null 9>&- ||
      die "apt-get could not install: $*"
  ) 9>"$root/build/apt.lock"
}

# with_jemalloc COMMAND...: Clang's tools need about an eighth less time with this allocator and huge pages. Their output is the same.
with_jemalloc() { LD_PRELOAD=libjemalloc.so.2${LD_PRELOAD:+:$LD_PRELOAD} MALLOC_CONF=$jemalloc_settings "$@"; }
jemalloc_settings=dirty_decay_ms:-1
[ ! -d /sys/kernel/mm/transparent_hugepage ] || jemalloc_settings+=,thp:always,metadata_thp:always

# Of ninja's lines that say how far it is, one every few seconds; warnings and errors at once.
build_progress() {
  local line shown=$SECONDS
  while IFS= read -r line; do
    if [[ $line =~ ^\[([0-9]+)/([0-9]+)\]\  ]]; then
      [ $((SECONDS - shown)) -ge 5 ] || continue
      shown=$SECONDS
      line="$1: ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} steps"
    fi
    case $line in "ninja: Entering directory"* | "ninja: no work to do.") ;; *) say "$line" ;; esac
  done
}

# The lines of a list file, without comments and blank lines.
lines_of() { sed -e 's/#.*//' -e 's/[[:space:]]*$//' -e '/^$/d' "$1"; }
