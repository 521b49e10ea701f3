#!/usr/bin/env bash
# ingest: Telegraf and a Mosquitto bridge write through RINGLET_KILL_CYCLES (100) kills, and InfluxDB is the oracle for random line protocol.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

run_counted tests/compat/ingest/run.sh long
report
