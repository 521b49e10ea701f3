#!/usr/bin/env bash
# ingest: line protocol and MQTT with curl, influxdb-client, paho-mqtt and Mosquitto, on nodes that it starts itself with RINGLET_BINARY
# (build/release/ringlet). `run.sh TEST...` runs some tests. `run.sh long [TEST...]` runs those with Telegraf, InfluxDB, Node-RED
# and the Node.js clients instead.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"
source "$here/programs.sh"

export PATH=$PATH:/usr/sbin RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
need curl curl
need openssl openssl
need mosquitto_pub mosquitto-clients
need_mosquitto
python_with "$here/requirements.txt"
export PATH=$PWD:$PATH PYTHONPATH=$here/..

if [ "${1:-}" != long ]; then exec "$python" -B -W ignore "$here/ci.py" "$@"; fi
shift
chosen=$*

# runs PATTERN: whether a test with such a name will run. Only the programs of those tests are installed.
runs() { [[ -z $chosen || $chosen =~ $1 ]]; }

if runs '_js|node_red'; then
  need_node
  if stale npm-installed "$here/package-lock.json"; then
    cp "$here/package.json" "$here/package-lock.json" .
    npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
    fresh npm-installed "$here/package-lock.json"
  fi
  cp "$here/node_clients.mjs" .
fi
if runs influxdb; then unpack influxdb usr/bin/influxd; fi
if runs influx_shell; then unpack influxdb-client usr/bin/influx; fi
if runs influx_python; then
  (python_with "$here/influxdb1-requirements.txt" influxdb1)
  export INFLUXDB1_PYTHON=$root/build/cache/influxdb1/venv/bin/python
fi
if runs move_from_influxdb && [ ! -x influx_inspect ]; then
  need_go
  say "building influx_inspect"
  GOBIN=$PWD go install github.com/influxdata/influxdb/cmd/influx_inspect@v1.8.10
fi
if runs 'telegraf|forwarders'; then
  need_telegraf inputs.socket_listener,inputs.cpu,inputs.mem,outputs.influxdb,outputs.influxdb_v2,parsers.influx
fi
exec "$python" -B -W ignore "$here/long.py" "$@"
