#!/usr/bin/env bash
# influxql: RINGLET_QUERIES (600) generated queries on Debian's InfluxDB and on nodes of RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
RINGLET_CACHE=$(realpath -m "$(dirname "$0")/../../../build/cache/ingest") # it shares the programs and the kit of that suite
source "$(dirname "$0")/../lib.sh"

unpack influxdb usr/bin/influxd
python_with "$here/../ingest/requirements.txt"
export PATH=$PWD:$PATH PYTHONPATH=$here/..:$here/../ingest
exec "$python" -B "$here/compare.py" "$@"
