// Adds up the shards' counts and lays them out as Cassandra's views.
#include "core/query/system/system_views.h"

#include <algorithm>
#include <cmath>

#include "core/base/limits.h"
#include "core/catalog/ring.h"
#include "core/cql/syntax/hide_passwords.h"
#include "core/data/retention_limits.h"
#include "core/query/prepared.h"
#include "core/replication/rules/consistency.h"
#include "core/storage/shard/statement_run.h"

namespace ringlet {
namespace {

Bytes count_bytes(uint64_t count) { return bigint_bytes(static_cast<int64_t>(count)); }

void add_up(TableTimes& sum, const TableTimes& one) {
  for (size_t kind = 0; kind < kRequestKinds; ++kind) {
    sum.counts[kind] += one.counts[kind];
    sum.times[kind].merge(one.times[kind]);
  }
  sum.rows_read.merge(one.rows_read);
  sum.tombstones_read.merge(one.tombstones_read);
}

double seconds_up(const SystemState& state) {
  return static_cast<double>(std::max<int64_t>((state.clock.wall().raw - state.node.started.raw) / 1000, 1)) / 1000;
}

// --- views of the whole node ------------------------------------------------------------------------------------------

void add_thread_pools(SystemRows& rows, const SystemState& state, const NodeCounts& counts) {
  struct Pool {
    const char* name;
    uint64_t active, limit, pending, completed;
  };
  const EngineCounts& engine = counts.engine;
  const Pool pools[] = {
      {"Native-Transport-Requests", counts.running, kShardRequestsMax * state.node.shards, 0,
       counts.regular + counts.prepared},
      {"ReadStage", 0, state.node.shards, 0, engine.reads},
      {"MutationStage", 0, state.node.shards, 0, engine.writes},
      {"MemtableFlushWriter", engine.pending_flushes != 0, 1, engine.pending_flushes, engine.flushes},
      {"CompactionExecutor", engine.pending_compactions != 0, 1, engine.pending_compactions, engine.compactions},
  };
  for (const Pool& pool : pools)
    rows.add({{"name", pool.name},
              {"active_tasks", int_bytes(static_cast<int32_t>(pool.active))},
              {"active_tasks_limit", int_bytes(static_cast<int32_t>(pool.limit))},
              {"blocked_tasks", bigint_bytes(0)},
              {"blocked_tasks_all_time", bigint_bytes(0)},
              {"completed_tasks", count_bytes(pool.completed)},
              {"pending_tasks", int_bytes(static_cast<int32_t>(pool.pending))}});
}

void add_cql_metrics(SystemRows& rows, const NodeCounts& counts) {
  const auto regular = static_cast<double>(counts.regular), prepared = static_cast<double>(counts.prepared);
  const std::pair<const char*, double> metrics[] = {
      {"prepared_statements_count", static_cast<double>(counts.prepared_texts)},
      {"prepared_statements_evicted", static_cast<double>(counts.evicted_texts)},
      {"prepared_statements_executed", prepared},
      {"prepared_statements_ratio", prepared + regular == 0 ? 0 : prepared / (prepared + regular)},
      {"regular_statements_executed", regular},
  };
  for (const auto& [name, value] : metrics) rows.add({{"name", name}, {"value", double_bytes(value)}});
}

void add_caches(SystemRows& rows, const NodeCounts& counts) {
  const BlockCache::Counts& blocks = counts.engine.cache;
  const uint64_t asked = blocks.hits + blocks.misses;
  const double ratio = asked == 0 ? std::nan("") : static_cast<double>(blocks.hits) / static_cast<double>(asked);
  rows.add({{"name", "chunks"},
            {"capacity_bytes", count_bytes(blocks.capacity_bytes)},
            {"entry_count", int_bytes(static_cast<int32_t>(blocks.blocks))},
            {"hit_count", count_bytes(blocks.hits)},
            {"hit_ratio", double_bytes(ratio)},
            {"recent_hit_rate_per_second", bigint_bytes(0)},
            {"recent_request_rate_per_second", bigint_bytes(0)},
            {"request_count", count_bytes(asked)},
            {"size_bytes", count_bytes(blocks.bytes)}});
}

// --- views with a row for each table ----------------------------------------------------------------------------------

// local_read_latency, coordinator_scan_latency, ...
std::optional<RequestKind> timed_kind(const std::string& view) {
  const bool timed = view.ends_with("_latency") && (view.starts_with("local_") || view.starts_with("coordinator_"));
  if (!timed) return std::nullopt;
  if (view.find("_scan_") != std::string::npos) return RequestKind::scan;
  return view.find("_write_") != std::string::npos ? RequestKind::write : RequestKind::read;
}

void add_times(SystemRows& rows, const Table& table, const TableTimes& of, RequestKind kind, double up) {
  const uint64_t count = of.counts[static_cast<size_t>(kind)];
  const LatencyHistogram& times = of.times[static_cast<size_t>(kind)];
  rows.add({{"keyspace_name", table.keyspace},
            {"table_name", table.name},
            {"count", count_bytes(count)},
            {"max_ms", double_bytes(times.max_ms())},
            {"p50th_ms", double_bytes(times.quantile_ms(0.5))},
            {"p99th_ms", double_bytes(times.quantile_ms(0.99))},
            {"per_second", double_bytes(static_cast<double>(count) / up)}});
}

// What reads found: tombstones_per_read, rows_per_read.
void add_read_sizes(SystemRows& rows, const Table& table, const TableTimes& of, const SizeHistogram& sizes) {
  const auto number = [](uint64_t value) { return double_bytes(static_cast<double>(value)); };
  const auto count_of = [&of](RequestKind kind) { return of.counts[static_cast<size_t>(kind)]; };
  rows.add({{"keyspace_name", table.keyspace},
            {"table_name", table.name},
            {"count", count_bytes(count_of(RequestKind::read) + count_of(RequestKind::scan))},
            {"max", number(sizes.max())},
            {"p50th", number(sizes.quantile(0.5))},
            {"p99th", number(sizes.quantile(0.99))}});
}

void add_retention(SystemRows& rows, const Table& table, const TableCounts& of_table, const NodeCounts& counts) {
  if (!may_have_horizon(table.options)) return;
  const RetentionLimits limits = retention_limits(table.options);
  const Timestamp horizon = counts.horizons->of(table.id), oldest = of_table.oldest_write;
  const auto late = counts.writes_below_horizon.find(table.id);
  const auto only_if = [](bool is_set, Bytes value) { return is_set ? std::optional(std::move(value)) : std::nullopt; };
  rows.add({{"keyspace_name", table.keyspace},
            {"table_name", table.name},
            {"horizon", only_if(horizon != kNoTimestamp, bigint_bytes(horizon.raw))},
            {"max_age_seconds", only_if(limits.max_age_seconds != 0, count_bytes(limits.max_age_seconds))},
            {"max_bytes", only_if(limits.max_bytes != 0, count_bytes(limits.max_bytes))},
            {"oldest_write", only_if(oldest.raw != INT64_MAX, timestamp_bytes(oldest))},
            {"writes_below_horizon", count_bytes(late == counts.writes_below_horizon.end() ? 0 : late->second)}});
}

void add_table_counts(SystemRows& rows, const Table& table, const TableCounts& counts) {
  rows.add({{"keyspace_name", table.keyspace},
            {"table_name", table.name},
            {"bytes_compacted", count_bytes(counts.bytes_compacted)},
            {"bytes_compacted_in", count_bytes(counts.bytes_compacted_in)},
            {"bytes_flushed", count_bytes(counts.bytes_flushed)},
            {"compactions", count_bytes(counts.compactions)},
            {"flushes", count_bytes(counts.flushes)},
            {"memtable_bytes", count_bytes(counts.memtable_bytes)},
            {"sstable_bytes", count_bytes(counts.sstable_bytes)},
            {"sstables", count_bytes(counts.sstables)},
            {"write_amplification", double_bytes(counts.write_amplification())}});
}

// disk_usage, max_sstable_size
void add_mebibytes(SystemRows& rows, const Table& table, uint64_t bytes) {
  rows.add({{"keyspace_name", table.keyspace},
            {"table_name", table.name},
            {"mebibytes", count_bytes((bytes + (1u << 20) - 1) >> 20)}});
}

}  // namespace

Task<Status> gather_counts(const SystemState& state, NodeCounts& out) {
  auto ask = [&](Shard& shard) -> Task<Status> {
    out.regular += shard.requests.regular;
    out.prepared += shard.requests.prepared;
    out.running += shard.requests.running;
    for (const auto& [id, times] : shard.requests.tables) add_up(out.times[id], times);
    for (const auto& [id, counts] : shard.engine.table_counts()) add_up(out.tables[id], counts);
    add_up(out.engine, shard.engine.counts());
    out.horizons = shard.horizons.current;
    for (const auto& [id, writes] : shard.horizons.writes_below) out.writes_below_horizon[id] += writes;
    if (shard.id == ShardId{0}) {
      out.prepared_texts = state.prepared.all().size();
      out.evicted_texts = state.prepared.evicted();
    }
    co_return Status{};
  };
  co_return co_await state.shards.run_on_all(ask);
}

bool is_counted(const Table& view) {
  constexpr std::string_view kViews[] = {"thread_pools",   "cql_metrics",         "caches",
                                         "ringlet_tables", "disk_usage",          "max_sstable_size",
                                         "rows_per_read",  "tombstones_per_read", "retention"};
  return view.keyspace == "system_views" &&
         (timed_kind(view.name).has_value() || std::ranges::find(kViews, view.name) != std::end(kViews));
}

void add_counted_rows(SystemRows& rows, const Schema& schema, const SystemState& state, const NodeCounts& counts) {
  const Table& view = rows.table();
  if (view.name == "thread_pools") return add_thread_pools(rows, state, counts);
  if (view.name == "cql_metrics") return add_cql_metrics(rows, counts);
  if (view.name == "caches") return add_caches(rows, counts);
  const auto timed = timed_kind(view.name);
  const double up = seconds_up(state);
  static const TableTimes kNoTimes;
  for (const auto& [id, table_counts] : counts.tables) {
    const TableRef table = schema.table(id);
    if (!table) continue;
    const auto found = counts.times.find(id);
    const TableTimes& times = found == counts.times.end() ? kNoTimes : found->second;
    if (timed)
      add_times(rows, *table, times, *timed, up);
    else if (view.name == "rows_per_read")
      add_read_sizes(rows, *table, times, times.rows_read);
    else if (view.name == "tombstones_per_read")
      add_read_sizes(rows, *table, times, times.tombstones_read);
    else if (view.name == "ringlet_tables")
      add_table_counts(rows, *table, table_counts);
    else if (view.name == "retention")
      add_retention(rows, *table, table_counts, counts);
    else if (view.name == "disk_usage")
      add_mebibytes(rows, *table, table_counts.sstable_bytes);
    else if (view.name == "max_sstable_size")
      add_mebibytes(rows, *table, table_counts.largest_sstable_bytes);
  }
}

void add_settings(SystemRows& rows, const Schema& schema, const NodeInfo& node) {
  const auto kib = [](uint64_t bytes) { return std::to_string(bytes >> 10) + "KiB"; };
  const std::pair<const char*, std::string> settings[] = {
      {"authenticator", schema.access ? "PasswordAuthenticator" : "AllowAllAuthenticator"},
      {"authorizer", schema.access ? "CassandraAuthorizer" : "AllowAllAuthorizer"},
      {"batch_size_fail_threshold", kib(node.batches.fail_bytes)},
      {"batch_size_warn_threshold", kib(node.batches.warn_bytes)},
      {"cluster_name", node.cluster_name},
      {"endpoint_snitch", "SimpleSnitch"},
      {"http_port", std::to_string(node.http_port)},
      {"listen_address", node.address},
      {"max_mutation_size", kib(node.mutation_bytes_max())},
      {"memory_bytes", std::to_string(node.memory_bytes)},
      {"native_transport_max_concurrent_connections", std::to_string(kConnectionsMax)},
      {"native_transport_max_frame_size", kib(kFrameBytesMax)},
      {"native_transport_port", std::to_string(node.cql_port)},
      {"num_tokens", std::to_string(node.tokens.size())},
      {"partitioner", "org.apache.cassandra.dht.Murmur3Partitioner"},
      {"request_timeout", "10000ms"},
      {"rpc_address", node.address},
      {"shards", std::to_string(node.shards)},
      {"storage_port", std::to_string(node.peer_port)},
      {"tombstone_failure_threshold", std::to_string(node.tombstones.fail)},
      {"tombstone_warn_threshold", std::to_string(node.tombstones.warn)},
      {"unlogged_batch_across_partitions_warn_threshold", std::to_string(node.batches.warn_partitions)},
  };
  for (const auto& [name, value] : settings) rows.add({{"name", name}, {"value", value}});
  const auto told = [](uint64_t bound) { return bound == Guardrails::kNoBound ? "-1" : std::to_string(bound); };
  for (size_t i = 0; i < kGuardrails; ++i) {
    const auto which = static_cast<Guardrail>(i);
    const Guardrails::Bounds& bounds = node.guardrails.of(which);
    const std::string name = name_of(which);
    rows.add({{"name", name + "_warn_threshold"}, {"value", told(bounds.warn)}});
    rows.add({{"name", name + "_fail_threshold"}, {"value", told(bounds.fail)}});
  }
  rows.add({{"name", kAllowFilteringEnabled}, {"value", node.guardrails.allows_filtering() ? "true" : "false"}});
}

void add_log_lines(SystemRows& rows, const Log& log) {
  std::map<int64_t, int32_t>
      in_millisecond;  // the clock may have gone back: all of a millisecond, not only the last ones
  for (const LogLine& line : log.lines_after(0))
    rows.add({{"timestamp", timestamp_bytes(line.at)},
              {"order_in_millisecond", int_bytes(in_millisecond[line.at.raw / 1000]++)},
              {"level", std::string(name_of(line.level))},
              {"logger", line.component},
              {"message", line.text}});
}

void add_gossip_info(SystemRows& rows, const Schema& schema, const SystemState& state) {
  const NodeInfo& node = state.node;
  const std::string native = node.address + ":" + std::to_string(node.cql_port);
  const std::string token = node.tokens.empty() ? "" : std::to_string(node.tokens.front().raw);
  rows.add({{"address", inet_bytes(node.address).value_or(Bytes("\x7F\0\0\1", 4))},
            {"port", int_bytes(node.peer_port)},
            {"dc", node.data_center},
            {"generation", int_bytes(static_cast<int32_t>(node.started.raw / 1000000))},
            {"heartbeat", int_bytes(static_cast<int32_t>(seconds_up(state)))},
            {"host_id", to_string(node.host_id)},
            {"hostname", node.address},
            {"native_address_and_port", native},
            {"rack", node.rack},
            {"release_version", kReleaseVersion},
            {"rpc_address", node.address},
            {"rpc_ready", "true"},
            {"schema", to_string(schema.version_uuid)},
            {"status_with_port", "NORMAL," + token}});
}

Task<Status> add_prepared_statements(SystemRows& rows, const SystemState& state) {
  auto list = [&](Shard&) -> Task<Status> {
    for (const auto& [id, known] : state.prepared.all())
      rows.add({{"prepared_id", id},
                {"logged_keyspace", known.keyspace.empty() ? std::nullopt : std::optional(known.keyspace)},
                {"query_string", cql::hide_passwords(known.text)}});
    co_return Status{};
  };
  co_return co_await state.shards.run_on(ShardId{0}, list);
}

// Those that go the long way: the others have ended before anybody could look.
Task<Status> add_running_statements(SystemRows& rows, const SystemState& state) {
  auto list = [&](Shard& shard) -> Task<Status> {
    int number = 0;
    for (const StatementRun* run = shard.requests.newest_run; run != nullptr; run = run->next())
      rows.add({{"thread_id", "shard-" + std::to_string(shard.id.raw) + "-" + std::to_string(++number)},
                {"queued_micros", bigint_bytes(0)},
                {"running_micros", bigint_bytes((state.clock.now() - run->begun()).nanos / 1000)},
                {"task", cql::hide_passwords(run->text()).substr(0, kTraceTextBytesMax)}});
    co_return Status{};
  };
  co_return co_await state.shards.run_on_all(list);
}

Task<Status> add_read_gaps(SystemRows& rows, const SystemState& state) {
  if (!state.read_gaps) co_return Status{};
  for (const auto& [keyspace, missing] : co_await state.read_gaps())
    rows.add({{"keyspace_name", keyspace}, {"down", missing.down}, {"unrepaired", missing.unrepaired}});
  co_return Status{};
}

Task<Status> add_snapshots(SystemRows& rows, const SystemState& state) {
  if (!state.snapshots) co_return Status{};
  CO_TRY(const auto all, co_await state.snapshots());
  for (const SnapshotOfTable& kept : all)
    rows.add({{"name", kept.name},
              {"keyspace_name", kept.keyspace},
              {"table_name", kept.table},
              {"created_at", timestamp_bytes(kept.taken_at)},
              {"ephemeral", boolean_bytes(false)},
              {"size_on_disk", count_bytes(kept.bytes)}});
  co_return Status{};
}

Task<Status> add_uplinks(SystemRows& rows, const SystemState& state) {
  if (!state.uplinks) co_return Status{};
  CO_TRY(const auto all, co_await state.uplinks());
  for (const UplinkOfNode& one : all) {
    std::optional<Bytes> since;
    if (one.oldest.raw != INT64_MAX) since = timestamp_bytes(one.oldest);
    rows.add({{"name", one.name},
              {"host_id", one.host_id ? std::optional(uuid_bytes(*one.host_id)) : std::nullopt},
              {"lost_rows", count_bytes(one.lost_rows)},
              {"refused_rows", count_bytes(one.refused_rows)},
              {"sent_rows", count_bytes(one.sent_rows)},
              {"state", one.state},
              {"tables", text_map_bytes(one.tables)},
              {"trouble", one.trouble},
              {"waiting_bytes", count_bytes(one.waiting_bytes)},
              {"waiting_rows", count_bytes(one.waiting_rows)},
              {"waiting_since", since}});
  }
  co_return Status{};
}

}  // namespace ringlet
