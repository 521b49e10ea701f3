#!/usr/bin/env bash
# queries.sh [ARGUMENTS]: gets QuestDB, DuckDB and Debian's InfluxDB, and runs queries.py with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
# lib.sh changes the directory.
for variable in RINGLET_BINARY RINGLET_BASELINE; do
  [ -z "${!variable:-}" ] || export "$variable=$(realpath "${!variable}")"
done
source "$(dirname "$0")/../compat/lib.sh"

unpack influxdb usr/bin/influxd
java_with "$here/peers/pom.xml" questdb
sha256sum --check --quiet "$here/peers/questdb.sha256" ||
  die "QuestDB's jar is not the one in peers/questdb.sha256: delete $PWD/questdb to download it again"
python_with "$here/peers/requirements.txt"
PATH=$PWD:$PATH exec "$python" -B -u "$here/queries.py" "$@"
