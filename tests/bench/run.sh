#!/usr/bin/env bash
# Numbers, side by side with Redis in one session: run.sh [ARGUMENTS]; or of the engine alone, with RocksDB: run.sh engine [ARGUMENTS];
# or what --memory promises, held with a lot on disk: run.sh memory [mixed|wide|quiet|pinned]; or what indexes spare and cost: run.sh indexes;
# or a ring beside one node and Apache Cassandra: run.sh ring [ARGUMENTS]; or what a statement costs inside the node: run.sh language; or one
# writer beside Apache Cassandra: run.sh lone_writer; or data sets and the lake at size: run.sh data_sets [build|load|switch|cached|lake];
# or column blocks beside InfluxDB: run.sh time_series [bytes|aggregates|reads].
# run.sh ingest [ARGUMENTS] measures line protocol beside InfluxDB and VictoriaMetrics, and run.sh many_tables a node with 2,000 tables.
# run.sh dashboard [ARGUMENTS] measures twenty InfluxQL panels beside InfluxDB, and run.sh alert_cost 100 alert rules.
# run.sh gateway_chain [ARGUMENTS] measures the path from Mosquitto to InfluxDB beside Telegraf.
# run.sh queries [ARGUMENTS] measures queries of many series beside QuestDB, DuckDB, SQLite and InfluxDB.
# run.sh plain_tables [ARGUMENTS] measures scans and imports beside SQLite, and vector search beside numpy.
# The first ends with "N passed, N failed": a run that could not be made is a failure; how fast it was is for a reader to judge.
set -euo pipefail
source "$(dirname "$0")/../../toolchains/lib.sh"
cd "$root"
cmake --preset release >/dev/null
if [ "${1:-}" = engine ]; then
  shift
  cmake --build build/release --target engine_bench >/dev/null
  command -v db_bench >/dev/null || as_root apt-get install -y -qq rocksdb-tools >/dev/null
  exec python3 -B tests/bench/engine_bench.py "$@"
fi
if [[ "${1:-}" =~ ^(ring|ingest|dashboard|gateway_chain|queries|plain_tables)$ ]]; then
  cmake --build build/release --target ringlet load >/dev/null
  exec "tests/bench/$1.sh" "${@:2}"
fi
if [ "${1:-}" = language ]; then
  cmake --build build/release --target language >/dev/null
  exec build/release/language "${@:2}"
fi
cmake --build build/release --target ringlet load >/dev/null
if [[ "${1:-}" =~ ^(alert_cost|memory|data_sets|indexes|lone_writer|many_tables|site_bytes|time_series)$ ]]; then
  export RINGLET_BINARY=$root/build/release/ringlet RINGLET_LOAD=$root/build/release/load RINGLET_CACHE=$root/build/bench
  mkdir -p "$RINGLET_CACHE"
  exec python3 -B "tests/bench/$1.py" "${@:2}"
fi
command -v redis-server >/dev/null || as_root apt-get install -y -qq redis-server >/dev/null
exec python3 -B tests/bench/bench.py "$@"
