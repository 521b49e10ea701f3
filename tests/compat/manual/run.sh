#!/usr/bin/env bash
# run.sh [PAGE...]: runs the examples of README.md and web/docs as they are written, with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

need ip iproute2
need curl curl
need jq jq
need mosquitto_pub mosquitto-clients
# shellcheck source=tests/compat/ingest/programs.sh
source "$here/../ingest/programs.sh"
need_mosquitto
need_go
need_node

# The connection examples get the drivers that the other suites pin. The folder `drivers` holds what a reader's project would.
python_with "$here/../python/requirements.txt" python
RINGLET_CACHE=$root/build/cache/java java_with "$here/../java/pom.xml" manual
mkdir -p drivers
ln -sfn "$root/build/cache/java/manual/lib" drivers/lib
cp "$here"/../go/go.{mod,sum} "$here"/../node/package{,-lock}.json drivers
if stale installed drivers/go.sum drivers/package-lock.json || [ ! -d "$GOMODCACHE" ]; then
  (cd drivers && go mod download && npm ci --no-audit --no-fund --loglevel=error)
  fresh installed drivers/go.sum drivers/package-lock.json
fi

export RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet} RINGLET_DRIVERS=$PWD/drivers
PATH=$(dirname "$python"):$PWD:$PATH

# The examples use the default ports and addresses in 10.0.0.0/24, so they run only in a network namespace that has nothing but loopback.
private_network=(unshare --net)
[ "$(id -u)" = 0 ] || private_network+=(--map-root-user)
tests=("$python" -B "$here/manual_test.py" "$@")
"${private_network[@]}" ip link set lo up 2>/dev/null || RINGLET_OWN_NETWORK='' exec "${tests[@]}"
RINGLET_OWN_NETWORK=1 exec "${private_network[@]}" bash -c 'ip link set lo up &&
  for last in 7 8 9; do ip address add "10.0.0.$last/32" dev lo; done && exec "$@"' manual "${tests[@]}"
