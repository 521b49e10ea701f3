#!/usr/bin/env bash
# new_user.sh CQL_PORT HTTP_PORT: the README's two commands, with an import and a query between them. The group `bare` runs it.
set -euo pipefail
cd "$(dirname "$0")/../../.."

TIMEFORMAT='toolchains/run.sh took %0lR'
time RINGLET_PORT=$1 RINGLET_HTTP_PORT=$2 toolchains/run.sh

[ -f ~/sensors.csv ] || printf 'site,sensor,ts,value\nnorth,boiler,2026-01-05 08:00:00,71.5\n' >~/sensors.csv
cql=(build/release/ringlet cql --port "$1" --json -e)
"${cql[@]}" "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
  CREATE TABLE plant.readings (site text, sensor text, ts timestamp, value double, PRIMARY KEY ((site, sensor), ts))"
build/release/ringlet import plant.readings ~/sensors.csv --port "$1"
stored=$("${cql[@]}" 'SELECT count(*) FROM plant.readings' | tr -dc 0-9)
distinct=$(tail -n +2 ~/sensors.csv | cut -d, -f1-3 | sort -u | wc -l)
echo "the node has $stored of $distinct distinct readings"
[ "$stored" = "$distinct" ]

TIMEFORMAT='tests/run.sh took %0lR'
time tests/run.sh
