#!/usr/bin/env bash
# ingest.sh [ARGUMENTS]: unpacks Debian's InfluxDB and VictoriaMetrics, and runs ingest.py with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
source "$(dirname "$0")/../compat/lib.sh"

unpack influxdb usr/bin/influxd
unpack victoria-metrics usr/bin/victoria-metrics
PATH=$PWD:$PATH exec python3 -B "$here/ingest.py" "$@"
