#!/usr/bin/env bash
# oracle: random statements on Apache Cassandra and on a node of ours for RINGLET_ORACLE_SECONDS (3600): their answers must agree.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

free_port() { tests/compat/free_port.py; }

dir=$root/build/tests/oracle
stop_both() { tests/compat/oracle/cassandra.sh stop "$dir/cassandra"; toolchains/node.sh stop "$dir/node"; }
trap stop_both EXIT

build release ringlet
stop_both
rm -rf "$dir"
mkdir -p "$dir"
cassandra_port=$(free_port) port=$(free_port) http_port=$(free_port)
tests/compat/oracle/cassandra.sh start "$dir/cassandra" "$cassandra_port" "$(free_port)"
toolchains/node.sh start "$dir/node" "$port" "$http_port"
run_counted tests/compat/stand_in/run.sh --cassandra 127.0.0.1 "$cassandra_port"
run_counted python3 -B tests/compat/oracle/compare.py "127.0.0.1:$cassandra_port" "127.0.0.1:$port" "$http_port" "$dir/found.cqltest"
report
