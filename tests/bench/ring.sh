#!/usr/bin/env bash
# ring.sh [--seconds S] [--rounds N] [--without-cassandra] [--without-etcd] [--only OP,...] [--together]: the table of ring.py.
#   It starts nodes with RINGLET_BINARY (build/release/ringlet), and with RINGLET_BASELINE if that is set.
# ring.sh large_values [NAME...]: the table of large_values_table.py.
# ring.sh first_try [--rounds N] [--rate N]: the share of requests that need no retry through a rolling restart (first_try.py).
# ring.sh serving beside|index|cold...: point reads beside analytics, lookups by index, and a cold restart (serving.py).
# ring.sh series_cost ring|growth|live|groups|readers: the CPU time of queries of series (series_cost.py).
# ring.sh idle_traffic: the bytes a day between idle nodes (idle_traffic.py).
set -euo pipefail
RINGLET_CACHE=$(cd "$(dirname "$0")/../.." && pwd)/build/bench
source "$(dirname "$0")/../compat/lib.sh"

python_with "$root/tests/compat/python/requirements.txt" python
export RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
[ "${1:-}" != large_values ] || exec "$python" -B -W ignore "$here/large_values_table.py" "${@:2}"
[ "${1:-}" != series_cost ] || exec "$python" -B -W ignore "$here/series_cost.py" "${@:2}"
[ "${1:-}" != idle_traffic ] || { need ss iproute2 && exec "$python" -B -W ignore "$here/idle_traffic.py"; }
need_go
export RINGLET_DRIVER=$RINGLET_CACHE/driver
(cd "$here/driver" && go build -o "$RINGLET_DRIVER" .)
export RINGLET_LOAD=${RINGLET_LOAD:-$root/build/release/load}
[[ ! "${1:-}" =~ ^(first_try|serving)$ ]] || PYTHONPATH=$root/tests/compat exec "$python" -B -W ignore "$here/$1.py" "${@:2}"
[[ " $* " == *" --without-etcd "* || " $* " == *" --together "* ]] || need etcd etcd-server
exec "$python" -B -W ignore "$here/ring.py" "$@"
