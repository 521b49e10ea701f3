# Puts the programs of the chain into the current folder, for this suite and for its benchmark. Source it after lib.sh.
# shellcheck shell=bash
source "${root:?}/tests/compat/ingest/programs.sh"

need_chain() {
  need_mosquitto
  unpack influxdb usr/bin/influxd
  unpack victoria-metrics usr/bin/victoria-metrics
}

need_chain_telegraf() {
  need_telegraf inputs.mqtt_consumer,inputs.http_listener_v2,outputs.influxdb,outputs.kafka,parsers.influx,parsers.json,parsers.value,processors.starlark,serializers.template
}
