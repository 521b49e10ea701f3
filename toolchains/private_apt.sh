# Sourced by sysroot.sh: an apt of our own for another architecture, which touches nothing of the host's.
#
# The mirror is the one that the host's own apt uses for Debian; it is asked for, never written down here.

keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# debian_mirror [LABEL]
debian_mirror() {
  apt-get indextargets --format '$(LABEL) $(COMPONENT) $(REPO_URI)' 'Created-By: Packages' |
    awk -v label="${1:-Debian}" '$1 == label && $2 == "main" && !seen {print $3; seen = 1}'
}

# private_apt_setup ARCH[-PURPOSE] "SUITE [COMPONENT]"...: configuration and package lists under build/apt/ARCH[-PURPOSE].
private_apt_setup() {
  local name=$1 arch=${1%%-*} home=$root/build/apt/$1 mirror security suite
  shift
  mirror=$(debian_mirror)
  if [ -z "$mirror" ]; then as_root apt-get update -qq && mirror=$(debian_mirror); fi
  [ -n "$mirror" ] || die "sysroot: the host's apt names no Debian mirror (apt-get indextargets)"
  mkdir -p "$home"/{lists/partial,cache/archives/partial,etc/none}
  : >"$home/status"
  security=$(debian_mirror Debian-Security)
  for suite in "$@"; do
    case $suite in
      *-security*) say "deb [signed-by=$keyring] ${security:-${mirror%/}-security} $suite main" ;;
      *) say "deb [signed-by=$keyring] $mirror $suite main" ;;
    esac
  done >"$home/etc/sources.list"
  cat >"$home/apt.conf" <<CONF
APT::Architecture "$arch";
APT::Architectures { "$arch"; };
APT::Sandbox::User "$(id -un)";
Acquire::Languages "none";
Dir::State "$home";
Dir::State::status "$home/status";
Dir::Cache "$home/cache";
Dir::Etc::sourcelist "$home/etc/sources.list";
Dir::Etc::sourceparts "$home/etc/none";
Dir::Etc::preferences "$home/etc/none/-";
Dir::Etc::preferencesparts "$home/etc/none";
CONF
  private_apt "$name" update -qq || die "sysroot: apt-get update for $arch failed"
}

private_apt() {
  local arch=$1
  shift
  APT_CONFIG=$root/build/apt/$arch/apt.conf apt-get "$@"
}

private_apt_cache() { APT_CONFIG=$root/build/apt/$1/apt.conf apt-cache "${@:2}"; }

# private_apt_newest ARCH PACKAGE/SUITE...: prints "package version suite" of the newest version in SUITE or SUITE-security. Either may be
# ahead: a point release supersedes earlier security updates. madison lists the newest version first.
private_apt_newest() {
  local arch=$1
  shift
  private_apt_cache "$arch" madison "${@%/*}" | awk -v wanted=" $* " '
    { sub("/.*", "", $6); release = $6; sub("-security$", "", release) }
    index(wanted, " " $1 "/" release " ") && !seen[$1]++ { print $1, $3, $6 }'
}

# private_apt_resolve ARCH PACKAGE/SUITE...: prints "package file sha256 suite" of those versions, without downloading.
private_apt_resolve() {
  local newest
  newest=$(private_apt_newest "$@" | LC_ALL=C sort)
  [ "$(grep -c . <<<"$newest")" -eq $(($# - 1)) ] || die "the mirror lacks one of these packages for $1: ${*:2}"
  private_apt "$1" download --print-uris $(awk '{print $1 "=" $2}' <<<"$newest") |
    sed -nE "s|^'[^']*' (([^_ ]+)_[^ ]+) [0-9]+ SHA256:([0-9a-f]{64}).*|\2 \1 \3|p" | LC_ALL=C sort |
    LC_ALL=C join -o 1.1,1.2,1.3,2.3 - <(say "$newest")
}

# private_apt_download ARCH FOLDER: downloads the files that private_apt_resolve has printed to standard input.
private_apt_download() {
  local versions
  versions=$(awk '{split($2, part, "_"); sub("%3a", ":", part[2]); print $1 "=" part[2]}')
  (cd "$2" && private_apt "$1" download -qq $versions)
}
