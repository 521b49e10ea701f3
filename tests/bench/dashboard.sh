#!/usr/bin/env bash
# dashboard.sh [ARGUMENTS]: unpacks Debian's InfluxDB, and runs dashboard.py with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
source "$(dirname "$0")/../compat/lib.sh"

unpack influxdb usr/bin/influxd
PATH=$PWD:$PATH exec python3 -B "$here/dashboard.py" "$@"
