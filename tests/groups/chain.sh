#!/usr/bin/env bash
# chain: from Mosquitto to InfluxDB and VictoriaMetrics through RINGLET_CHAIN_KILLS (100) kills, and the change feed in Kafka.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

export RINGLET_CHAIN_KILLS=${RINGLET_CHAIN_KILLS:-100}
run_counted tests/compat/chain/run.sh kills_and_cuts
run_counted tests/compat/chain/run.sh kafka
report
