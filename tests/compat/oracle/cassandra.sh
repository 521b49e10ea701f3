#!/usr/bin/env bash
# cassandra.sh start DIR CQL_PORT PEER_PORT [HOST SEED]: fetches Apache Cassandra as pom.xml names it, starts a node with its data in DIR on
#                            HOST (127.0.0.1), which joins the one at SEED, and waits until it answers CQL. cassandra.sh stop DIR.
# cassandra.sh nodetool JMX_PORT WORD...: Cassandra's own tool, for a node that was started with -Dcassandra.jmx.local.port=JMX_PORT.
# CASSANDRA_JAVA_FLAGS come after those of java.args.
# Nothing that the node holds outlives a run: it does not sync, so that schema changes are quick. With CASSANDRA_SYNCS=1, it syncs its commit
# log before it acknowledges a write, as Ringlet does.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

fetch() {
  need_java_17
  stale installed "$here/pom.xml" || return 0
  rm -rf lib
  cp "$here/pom.xml" .
  maven -DincludeScope=runtime -DoutputDirectory="$RINGLET_CACHE/lib" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
  fresh installed "$here/pom.xml"
}

configure() {
  local dir=$1 cql_port=$2 peer_port=$3 host=${4:-127.0.0.1} seed=${5:-${4:-127.0.0.1}}
  local sync=$'commitlog_sync: periodic\ncommitlog_sync_period: 10000ms'
  [ -z "${CASSANDRA_SYNCS:-}" ] || sync='commitlog_sync: batch'
  mkdir -p "$dir/conf/triggers" "$dir/data" "$dir/logs"
  cat >"$dir/conf/cassandra.yaml" <<END
cluster_name: oracle
num_tokens: 1
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
endpoint_snitch: SimpleSnitch
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: "$seed:$peer_port"}]}]
listen_address: $host
storage_port: $peer_port
rpc_address: $host
native_transport_port: $cql_port
$sync
auto_snapshot: false
memtable_allocation_type: unslabbed_heap_buffers
prepared_statements_cache_size: 64MiB
native_transport_timeout: 60s
request_timeout: 60s
read_request_timeout: 60s
range_request_timeout: 60s
write_request_timeout: 60s
counter_write_request_timeout: 60s
cas_contention_timeout: 60s
truncate_request_timeout: 60s
END
  cat >"$dir/conf/logback.xml" <<'END'
<configuration>
  <appender name="out"  class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%-5level %date %F:%L %msg%n</pattern></encoder></appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
END
}

start() {
  local dir=$1
  fetch
  rm -rf "$dir"
  configure "$@"
  dir=$(cd "$dir" && pwd)
  # shellcheck disable=SC2086  # flags, a word each
  setsid java "@$here/java.args" ${CASSANDRA_JAVA_FLAGS:-} "-javaagent:$(echo lib/jamm-*.jar)" -Dcassandra.config="file://$dir/conf/cassandra.yaml" \
    -Dcassandra.storagedir="$dir/data" -Dcassandra.logdir="$dir/logs" -Dcassandra.triggers_dir="$dir/conf/triggers" \
    -cp "$dir/conf:lib/*" org.apache.cassandra.service.CassandraDaemon >"$dir/log" 2>&1 </dev/null &
  printf '%s\n' $! >"$dir/pid"
  for _ in $(seq 600); do
    if grep -qs 'Starting listening for CQL clients' "$dir/log"; then return; fi
    kill -0 "$(cat "$dir/pid")" 2>/dev/null || break
    sleep 1
  done
  tail -20 "$dir/log" >&2
  die "Cassandra does not answer: see $dir/log"
}

# Waits until the node is gone, because it writes to its folder while it shuts down.
stop() {
  local pid
  [ -f "$1/pid" ] || return 0
  pid=$(cat "$1/pid")
  rm "$1/pid"
  kill "$pid" 2>/dev/null || return 0
  timeout 60 tail --pid="$pid" -s 0.2 -f /dev/null || kill -9 "$pid"
}

case ${1:-} in
  start) start "${@:2}" ;;
  stop) stop "${2:?}" ;;
  nodetool) need_java_17 && java "@$here/java.args" -Xms32m -XX:TieredStopAtLevel=1 -cp "lib/*" org.apache.cassandra.tools.NodeTool -h 127.0.0.1 -p "${@:2}" ;;
  *) die "usage: cassandra.sh start DIR CQL_PORT PEER_PORT [HOST SEED] | stop DIR | nodetool JMX_PORT WORD..." ;;
esac
