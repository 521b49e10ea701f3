#!/usr/bin/env bash
# ring.sh [--seconds S] [--without-cassandra] [--without-etcd] [--only OP,...]: the table of ring.py. It starts nodes with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
RINGLET_CACHE=$(cd "$(dirname "$0")/../.." && pwd)/build/bench
source "$(dirname "$0")/../compat/lib.sh"

python_with "$root/tests/compat/python/requirements.txt" python
need go golang-go ca-certificates
[[ " $* " == *" --without-etcd "* ]] || need etcd etcd-server
export GOMODCACHE=$RINGLET_CACHE/modules GOCACHE=$RINGLET_CACHE/builds GOFLAGS="-mod=readonly -modcacherw -buildvcs=false"
export RINGLET_DRIVER=$RINGLET_CACHE/driver RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
(cd "$here/driver" && go build -o "$RINGLET_DRIVER" .)
exec "$python" -B -W ignore "$here/ring.py" "$@"
