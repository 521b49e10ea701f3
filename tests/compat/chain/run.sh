#!/usr/bin/env bash
# chain: uplinks to a URL, and the chain from devices through Mosquitto and Ringlet to InfluxDB and VictoriaMetrics, with
# RINGLET_CHAIN_KILLS (3) kills. `run.sh TEST...` runs some tests. `run.sh kafka` reads the feed from a Kafka broker instead.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"
source "$here/programs.sh"

export PATH=$PWD:$PATH:/usr/sbin PYTHONPATH=$here/..:$here/../ingest:$here/../uplink
python_with "$here/../ingest/requirements.txt" ingest
if [ "${1:-}" = kafka ]; then
  need kcat kcat
  java_with "$here/pom.xml" kafka
  need_chain_telegraf
  exec "$python" -B -W ignore "$here/kafka_test.py"
fi
need_chain
exec "$python" -B -W ignore "$here/chain_test.py" "$@"
