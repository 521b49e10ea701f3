#!/usr/bin/env bash
# unattended: a gateway on a 64 MiB disk with retention, a roll-up and an uplink, for RINGLET_UNATTENDED_SECONDS (600).
# RINGLET_UNATTENDED_TARGET is cassandra (the default) or ringlet, which starts faster.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

dir=$root/build/tests/unattended/target
port=$(tests/compat/free_port.py)
case ${RINGLET_UNATTENDED_TARGET:-cassandra} in
  cassandra)
    trap 'tests/compat/oracle/cassandra.sh stop "$dir"' EXIT
    tests/compat/oracle/cassandra.sh start "$dir" "$port" "$(tests/compat/free_port.py)"
    ;;
  ringlet)
    rm -rf "$dir"
    mkdir -p "$dir"
    "${RINGLET_BINARY:-build/release/ringlet}" serve --data "$dir/data" --cql-port "$port" \
      --http-port "$(tests/compat/free_port.py)" --peer-port "$(tests/compat/free_port.py)" >"$dir/log" 2>&1 &
    target=$!
    trap 'kill "$target"' EXIT
    ;;
  *) die "RINGLET_UNATTENDED_TARGET must be cassandra or ringlet" ;;
esac
run_counted tests/compat/uplink/unattended.sh "$port"
report
