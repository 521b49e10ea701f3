# Sourced by sysroot.sh: an apt of our own for another architecture, which touches nothing of the host's.
#
# The mirror is RINGLET_DEBIAN_MIRROR, or the one that the host's apt uses for Debian, or debootstrap's default. None is named here.

keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# host_mirror LABEL
host_mirror() {
  apt-get indextargets --format '$(LABEL) $(COMPONENT) $(REPO_URI)' 'Created-By: Packages' |
    awk -v label="$1" '$1 == label && $2 == "main" && !seen {print $3; seen = 1}'
}

debian_mirror() {
  local mirror=${RINGLET_DEBIAN_MIRROR:-$(host_mirror Debian)}
  if [ -z "$mirror" ]; then # apt has no lists yet, or this is not Debian
    install_packages debootstrap >&2
    mirror=$(host_mirror Debian)
  fi
  [ -n "$mirror" ] || mirror=$(sed -n 's/^DEF_MIRROR="\(.*\)"$/\1/p' "$(command -v debootstrap)")
  [ -n "$mirror" ] || die "neither apt nor debootstrap names a Debian mirror: set RINGLET_DEBIAN_MIRROR to the URL of one"
  say "$mirror"
}

# security_mirror MIRROR
security_mirror() {
  local security=${RINGLET_DEBIAN_SECURITY_MIRROR:-$(host_mirror Debian-Security)}
  say "${security:-${1%/}-security}"
}

# private_apt_configure ARCH[-PURPOSE] "SUITE [COMPONENT]"...: a configuration under build/apt/ARCH[-PURPOSE].
private_apt_configure() {
  local arch=${1%%-*} home=$root/build/apt/$1 mirror security suite
  shift
  mirror=$(debian_mirror) || exit
  mkdir -p "$home"/{lists/partial,cache/archives/partial,etc/none}
  : >"$home/status"
  security=$(security_mirror "$mirror")
  for suite in "$@"; do
    case $suite in
      *-security*) say "deb [signed-by=$keyring] $security $suite main" ;;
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
}

# The same, with its package lists.
private_apt_setup() {
  private_apt_configure "$@"
  private_apt "$1" update -qq --error-on=any ||
    die "cannot read the package lists of ${*:2} from $(debian_mirror): check the network, or set RINGLET_DEBIAN_MIRROR"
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
