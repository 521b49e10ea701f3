#!/usr/bin/env bash
# Starts Apache Cassandra, and runs migration_test.py beside it, with nodes of RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
: "${RINGLET_CACHE:=$(cd "$(dirname "$0")/../../.." && pwd)/build/cache/oracle}"
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
export CASSANDRA_DIR=$root/build/tests/migration CASSANDRA_PORT CASSANDRA_JMX_PORT
CASSANDRA_PORT=$("$here/../free_port.py") CASSANDRA_JMX_PORT=$("$here/../free_port.py")
trap '"$here/../oracle/cassandra.sh" stop "$CASSANDRA_DIR"' EXIT
CASSANDRA_JAVA_FLAGS="-Dcassandra.jmx.local.port=$CASSANDRA_JMX_PORT ${CASSANDRA_JAVA_FLAGS:-}" \
  "$here/../oracle/cassandra.sh" start "$CASSANDRA_DIR" "$CASSANDRA_PORT" "$("$here/../free_port.py")"
"$python" -B -W ignore "$here/migration_test.py" "$@"
