# Sourced by each client's run.sh: what a suite is told, where it keeps its downloads, and how it gets a missing tool.

here=$(cd "$(dirname "$0")" && pwd)
source "$(dirname "${BASH_SOURCE[0]}")/../../toolchains/lib.sh"
: "${RINGLET_HOST:=127.0.0.1}" "${RINGLET_PORT:=9042}" "${RINGLET_RESTART:=}" "${RINGLET_CA:=}" "${RINGLET_CACHE:=$root/build/cache/$(basename "$here")}"
export RINGLET_HOST RINGLET_PORT RINGLET_RESTART RINGLET_CA RINGLET_CACHE
mkdir -p "$RINGLET_CACHE"
cd "$RINGLET_CACHE"

# Go and Cargo compile a driver once for all suites and checkouts of a user. Both tools lock their caches.
user_cache=${XDG_CACHE_HOME:-$HOME/.cache}/ringlet
export GOMODCACHE=$user_cache/go/modules GOCACHE=$user_cache/go/builds
export GOFLAGS="-mod=readonly -modcacherw -buildvcs=false -gcflags=all=-dwarf=false -ldflags=-w"

# need COMMAND PACKAGE...: Debian's packages, unless the command is there already.
need() {
  local command=$1
  shift
  command -v "$command" >/dev/null || install_packages "$@"
}

# has_version OLDEST COMMAND...: whether the command exists and prints at least that version.
has_version() { dpkg --compare-versions "$("${@:2}" 2>&1 | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p)" ge "$1" && command -v "$2" >/dev/null; }

# need_version OLDEST "COMMAND ARGUMENT..." PACKAGE...: installs Debian's packages if the command is missing or older, and prefers them.
need_version() {
  has_version "$1" $2 && return
  install_packages "${@:3}"
  has_version "$1" $2 || PATH=/usr/bin:$PATH
  has_version "$1" $2 || die "these tests need ${2%% *} $1 or later, which this system does not package: install it"
}

# private_tool NAME FILL: puts NAME/bin of the user's cache on the PATH. The first time, the function FILL fills that folder.
private_tool() {
  mkdir -p "$user_cache"
  (
    flock 7
    [ -e "$user_cache/$1/complete" ] || { rm -rf "${user_cache:?}/$1" && "$2" "$user_cache/$1" && touch "$user_cache/$1/complete"; }
  ) 7>"$user_cache/$1.lock" || die "cannot install $1: install it yourself, and put it on the PATH"
  PATH=$user_cache/$1/bin:$PATH
}

# Debian 12 has Node.js 18.
need_node() {
  need npm nodejs npm
  has_version 20 node --version || private_tool node-20 fetch_node
}
fetch_node() {
  if command -v micromamba >/dev/null; then
    micromamba create -y -q -p "$1" --override-channels -c conda-forge nodejs=20 >/dev/null
  else
    npm install --global --prefix "$1" --no-audit --no-fund --loglevel=error "node-linux-$(node -p process.arch)@20.19.5"
  fi
}

need_go() { need_version 1.19 "go version" golang-go ca-certificates; }
# Debian 13's backport runs on any Linux.
need_recent_go() { has_version 1.25 go version || private_tool go-1.26 fetch_go; }
fetch_go() (
  source "$root/toolchains/private_apt.sh"
  apt=$(arch_of release)-go
  mkdir "$1" && cd "$1" && private_apt_setup "$apt" trixie-backports && private_apt "$apt" download -qq golang-1.26-{go,src} || exit
  for package in *.deb; do dpkg -x "$package" . && rm "$package" || exit; done
  ln -s usr/lib/go-1.26/bin bin
)

need_java() { need_version 17 "javac --version" default-jdk-headless; }

# unpack PACKAGE PATH: one program of a Debian package, into the current folder. Installing the package would start a server.
unpack() {
  local program
  program=$(basename "$2")
  [ ! -x "$program" ] || return 0
  apt-get download -q "$1" >/dev/null || { as_root apt-get update -qq && apt-get download -q "$1" >/dev/null; }
  dpkg-deb --fsys-tarfile "$1"_*.deb | tar -xO "./$2" >"$program.part"
  chmod +x "$program.part"
  mv "$program.part" "$program"
  rm "$1"_*.deb
}

# stale STAMP FILE...: true unless STAMP records these files as they are now. `fresh STAMP FILE...` makes it so.
stale() { [ "$(cat "$1" 2>/dev/null)" != "$(cat "${@:2}" | sha256sum)" ]; }
fresh() { cat "${@:2}" | sha256sum >"$1"; }

# new_venv: an empty ./venv. It gets a copy of pip, because installing that takes seconds each time.
new_venv() {
  local template=$root/build/cache/venv
  (
    flock 8
    if stale "$template/installed" "$(command -v python3)"; then
      python3 -c 'import ensurepip' 2>/dev/null || install_packages python3 python3-venv
      python3 -m venv --clear "$template"
      fresh "$template/installed" "$(command -v python3)"
    fi
  ) 8>"$template.lock"
  python3 -m venv --clear --without-pip venv
  cp -a "$template/lib" venv
}

# python_with REQUIREMENTS [CLIENT]: $python then has these packages; a suite that names another client shares what that one keeps.
python_with() {
  local requirements=$1 folder=$PWD
  [ $# -eq 1 ] || folder=$root/build/cache/$2
  python=$folder/venv/bin/python
  mkdir -p "$folder"
  (
    cd "$folder"
    flock 9
    if stale installed "$requirements"; then
      new_venv
      "$python" -m pip install --quiet --disable-pip-version-check -r "$requirements"
      fresh installed "$requirements"
    fi
  ) 9>"$folder/installing.lock"
}

# Maven only downloads, which is too short for the optimising JIT to pay off.
maven() { MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" mvn -q -B -Dmaven.repo.local="$RINGLET_CACHE/repository" "$@"; }

# java_with POM FOLDER [SOURCE...]: FOLDER/lib then holds these libraries with all that they need, FOLDER/classes these files compiled.
java_with() {
  local pom=$1 folder=$RINGLET_CACHE/$2
  shift 2
  need_java
  mkdir -p "$folder"
  if stale "$folder/installed" "$pom"; then
    need mvn maven
    rm -rf "$folder/lib"
    cp "$pom" "$folder"
    (cd "$folder" && maven -DincludeScope=runtime -DoutputDirectory="$folder/lib" \
      org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies)
    fresh "$folder/installed" "$pom"
  fi
  [ $# -gt 0 ] || return 0
  if stale "$folder/compiled" "$@" "$folder/installed"; then
    javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -nowarn -cp "$folder/lib/*" -d "$folder/classes" "$@"
    fresh "$folder/compiled" "$@" "$folder/installed"
  fi
}
