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

# private_tool NAME PACKAGE...: puts these packages of conda-forge first on the PATH. They are kept in the folder NAME of the user's cache.
private_tool() {
  local folder=$user_cache/$1
  mkdir -p "$user_cache"
  (
    flock 7
    [ ! -e "$folder/complete" ] || exit 0
    rm -rf "$folder"
    micromamba create -y -q -p "$folder" --override-channels -c conda-forge "${@:2}" >/dev/null && touch "$folder/complete"
  ) 7>"$folder.lock" || die "these tests need ${*:2}, and micromamba is missing or could not install that: install it, and put it on the PATH"
  PATH=$folder/bin:$PATH
}

# need_version OLDEST "COMMAND ARGUMENT..." PACKAGE: a language that is newer than Debian's. The one on the PATH is preferred.
need_version() { has_version "$1" $2 || private_tool "$3-$1" "$3>=$1"; }
need_node() { need_version 26 "node --version" nodejs; }
need_go() { need_version 1.27 "go version" go-nocgo; }
need_rust() { need_version 1.100 "cargo --version" rust && need cc gcc libc6-dev; }
need_java() { need_version 25 "javac --version" openjdk; }

# Cassandra 5 sets a security policy, which Java 25 refuses.
need_java_17() {
  local debians=/usr/lib/jvm/java-17-openjdk-$(arch_of release)/bin
  if [ -x "$debians/java" ]; then PATH=$debians:$PATH; else private_tool openjdk-17 openjdk=17; fi
}

# The drivers have no builds for a later Python than that of .python-version.
python_release=$(<"$root/.python-version")
has_python() { "python$python_release" -c 'import ensurepip' 2>/dev/null; }
need_python() { has_python || private_tool "python-$python_release" "python=$python_release"; }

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

# The Python of all virtual environments. Debian's is enough for the main level, which must run on a bare machine.
base_python() { if has_python; then say "python$python_release"; else say python3; fi }

# new_venv: an empty ./venv. It gets a copy of pip, because installing that takes seconds each time.
new_venv() {
  local base template
  base=$(base_python)
  template=$root/build/cache/venv-$("$base" -c 'import platform; print(platform.python_version())')
  (
    flock 8
    if [ ! -e "$template/installed" ]; then
      "$base" -c 'import ensurepip' 2>/dev/null || install_packages python3 python3-venv
      "$base" -m venv --clear "$template"
      touch "$template/installed"
    fi
  ) 8>"$template.lock"
  "$base" -m venv --clear --without-pip venv
  cp -a "$template/lib" venv
}

# python_with REQUIREMENTS [CLIENT]: $python then has these packages; a suite that names another client shares what that one keeps.
python_with() {
  local requirements=$1 folder=$PWD
  [ $# -eq 1 ] || folder=$root/build/cache/$2
  python=$folder/venv/bin/python
  case ${folder##*/} in python | releases) ;; *) need_python ;; esac
  mkdir -p "$folder"
  (
    cd "$folder"
    flock 9
    if stale installed "$requirements" "$root/.python-version"; then
      new_venv
      "$python" -m pip install --quiet --disable-pip-version-check -r "$requirements"
      fresh installed "$requirements" "$root/.python-version"
    fi
  ) 9>"$folder/installing.lock"
}

# Maven only downloads, which is too short for the optimising JIT to pay off.
maven() {
  need_version 3.10 "mvn --version" maven
  MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" mvn -q -B -Dmaven.repo.local="$RINGLET_CACHE/repository" "$@"
}

# java_with POM FOLDER [SOURCE...]: FOLDER/lib then holds these libraries with all that they need, FOLDER/classes these files compiled.
java_with() {
  local pom=$1 folder=$RINGLET_CACHE/$2
  shift 2
  need_java
  mkdir -p "$folder"
  if stale "$folder/installed" "$pom"; then
    rm -rf "$folder/lib"
    cp "$pom" "$folder"
    (cd "$folder" && maven -DincludeScope=runtime -DoutputDirectory="$folder/lib" \
      org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies)
    fresh "$folder/installed" "$pom"
  fi
  [ $# -gt 0 ] || return 0
  if stale "$folder/compiled" "$@" "$folder/installed"; then
    javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -nowarn -cp "$folder/lib/*" -d "$folder/classes" "$@"
    fresh "$folder/compiled" "$@" "$folder/installed"
  fi
}
