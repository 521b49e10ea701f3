#!/usr/bin/env bash
# ingest.sh [ARGUMENTS]: gets the servers to compare with, and runs ingest.py with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
source "$(dirname "$0")/../compat/lib.sh"
source "$root/tests/compat/ingest/programs.sh"

unpack influxdb usr/bin/influxd
unpack victoria-metrics usr/bin/victoria-metrics
if [[ $* != *--only* || $* == *mqtt* ]] && [[ $* != *--servers* || $* == *influxdb* ]]; then
  need_mosquitto
  need_telegraf inputs.mqtt_consumer,outputs.influxdb,parsers.influx
fi
PATH=$PWD:$PATH exec python3 -B "$here/ingest.py" "$@"
