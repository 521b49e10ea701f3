#!/usr/bin/env bash
# run.sh [APPLICATION...]: programs as the registries have them, in their default settings, and whether they read what they wrote.
# Without a name those that belong in CI, with RINGLET_LONG=1 all.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

quick="celery thingsboard cassio"
long="zipkin kairosdb janusgraph reaper jaeger temporal"

java_archive() {  # FILE GROUP:ARTIFACT:VERSION[:jar:CLASSIFIER]: one archive that holds all that it needs
  need_java
  if [ -f "$1" ] && [ "$(cat "$1.version" 2>/dev/null)" = "$2" ]; then return; fi
  rm -rf archive
  maven -Dartifact="$2" -DoutputDirectory="$RINGLET_CACHE/archive" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy
  mv archive/*.jar "$1"
  printf '%s\n' "$2" >"$1.version"
}

get_celery() { :; }  # like all of Python it is in requirements.txt
get_thingsboard() { :; }
get_cassio() { :; }
get_zipkin() { java_archive zipkin.jar io.zipkin:zipkin-server:3.4.2:jar:exec; }
get_kairosdb() { java_with "$here/kairosdb/pom.xml" kairosdb; }
get_janusgraph() { java_with "$here/janusgraph/pom.xml" janusgraph "$here/janusgraph/Graph.java"; }
get_reaper() { java_with "$here/reaper/pom.xml" reaper "$here/reaper/Migrate.java"; }

# Jaeger's suite is compiled with the storage that it tests: a thousand packages, the first time.
get_jaeger() {
  need_go
  mkdir -p jaeger
  ! stale jaeger/compiled "$here"/jaeger/* || (
    cp "$here"/jaeger/* jaeger
    cd jaeger
    go test -c -vet=off -p 2 -o suite .
    install -m 644 "$(go list -m -f '{{.Dir}}' github.com/jaegertracing/jaeger)/plugin/storage/cassandra/schema/v004.cql.tmpl" schema.cql
    fresh compiled "$here"/jaeger/*
  )
}

# Temporal's module pins its own dependencies. Without optimization, it compiles in about five CPU-minutes.
get_temporal() {
  local module=go.temporal.io/server@v1.29.1
  if [ -d temporal/source ] && [ "$(readlink temporal/source)" = "$GOMODCACHE/$module" ]; then return; fi
  need_go
  mkdir -p temporal
  go mod download "$module"
  go -C "$GOMODCACHE/$module" test -c -vet=off -p 2 -gcflags='all=-N -l -dwarf=false' -o "$PWD/temporal/suite" ./common/persistence/tests
  ln -sfn "$GOMODCACHE/$module" temporal/source
}

applications=("$@")
# shellcheck disable=SC2206 # names are words
[ $# -gt 0 ] || applications=($quick ${RINGLET_LONG:+$long})
for application in "${applications[@]}"; do "get_$application"; done
python_with "$here/requirements.txt"
exec "$python" -B -W ignore "$here/../named.py" "$here" "${applications[@]}"
