#!/usr/bin/env bash
# uplink: a gateway's uplink to Apache Cassandra for RINGLET_UPLINK_SECONDS (3600), the network cut at random and the gateway killed.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

dir=$root/build/tests/uplink/cassandra
trap 'tests/compat/oracle/cassandra.sh stop "$dir"' EXIT

port=$(tests/compat/free_port.py)
tests/compat/oracle/cassandra.sh start "$dir" "$port" "$(tests/compat/free_port.py)"
run_counted tests/compat/uplink/outages.sh "$port"
report
