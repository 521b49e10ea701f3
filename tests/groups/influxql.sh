#!/usr/bin/env bash
# influxql: RINGLET_QUERIES (100000) generated queries get the same answers as from InfluxDB.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

export RINGLET_QUERIES=${RINGLET_QUERIES:-100000} RINGLET_SEED=${RINGLET_SEED:-$RANDOM}
run_counted tests/compat/influxql/run.sh
report
