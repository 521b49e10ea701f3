// Every metric that the node exports. Names and labels are a public interface: add to them, but never rename or remove one.
#include "net/admin/metric_table.h"
#include "core/data/retention_limits.h"
#include "core/features/alerts/alerts.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/storage/sstable/stray_files.h"

#include <algorithm>

namespace ringlet::http {
namespace {

constexpr Metric kHealth[] = {
    {"ringlet_healthy", "gauge", "", "1 while the node is healthy, as reported by `ringlet status`.",
     [](Samples& m) { m.add(m.report.health.healthy()); }},
    {"ringlet_finding", "gauge", "code",
     "1 while this health finding is active. /api/v1/health explains it and gives the remedy.",
     [](Samples& m) {
       for (const std::string_view code : finding_codes())
         m.add(std::ranges::count(m.report.health.findings, code, &Finding::code), {std::string(code)});
     }},
    {"ringlet_card_seconds_left", "gauge", "",
     "Estimated time until the storage card wears out, at the recent write rate. Present only when it can be "
     "estimated.",
     [](Samples& m) {
       if (const auto& left = m.report.health.card_seconds_left) m.add(static_cast<uint64_t>(*left));
     }},
};

constexpr Metric kStatements[] = {
    {"ringlet_statement_seconds", "histogram", "kind",
     "Execution time of client statements. At thousands of statements per second, it is sampled.",
     [](Samples& m) {
       for (size_t k = 0; k < kStatementKinds; ++k)
         m.add_histogram(m.report.statements.kinds[k].times, kStatementKindNames[k]);
     }},
    {"ringlet_statement_errors_total", "counter", "kind error",
     "Failed statements, by cause: timed out, rejected for lack of capacity, failed on the node, or invalid.",
     [](Samples& m) {
       for (size_t k = 0; k < kStatementKinds; ++k)
         for (size_t f = 0; f < kFailureKinds; ++f)
           m.add(m.report.statements.kinds[k].failures[f], {kStatementKindNames[k], kFailureKindNames[f]});
     }},
    {"ringlet_hops_total", "counter", "to",
     "Single-partition reads and writes that a driver sent to a node or shard that does not own the partition.",
     [](Samples& m) {
       m.add(m.report.statements.node_hops, {"node"});
       m.add(m.report.statements.shard_hops, {"shard"});
     }},
};

void per_protocol(Samples& m, uint64_t ingest::IngestCounts::* count) {
  const auto& service = m.node.service<ingest::Ingest>();
  m.add(service.counts(ingest::Protocol::http).*count, {"http"});
  m.add(service.counts(ingest::Protocol::mqtt).*count, {"mqtt"});
}

constexpr Metric kIngest[] = {
    {"ringlet_ingest_stored_points_total", "counter", "protocol",
     "Points from line protocol or MQTT that this node stored.",
     [](Samples& m) { per_protocol(m, &ingest::IngestCounts::stored); }},
    {"ringlet_ingest_rejected_points_total", "counter", "protocol",
     "Points that were malformed, did not fit their table or lacked a permission.",
     [](Samples& m) { per_protocol(m, &ingest::IngestCounts::rejected); }},
    {"ringlet_ingest_failures_total", "counter", "protocol",
     "Attempts to store points that failed for a temporary reason, such as a full disk or too few replicas.",
     [](Samples& m) { per_protocol(m, &ingest::IngestCounts::failures); }},
    {"ringlet_mqtt_connections", "gauge", "", "Open MQTT connections.",
     [](Samples& m) { m.add(m.node.service<ingest::MqttIngest>().listener().connections); }},
    {"ringlet_mqtt_stored_messages_total", "counter", "", "MQTT messages that were stored.",
     [](Samples& m) { m.add(m.node.service<ingest::MqttIngest>().counts().stored); }},
    {"ringlet_mqtt_rejected_messages_total", "counter", "",
     "MQTT messages that were not stored. `ringlet mqtt rejected` shows the last ones.",
     [](Samples& m) { m.add(m.node.service<ingest::MqttIngest>().counts().rejected); }},
    {"ringlet_mqtt_skipped_members_total", "counter", "",
     "JSON members that were skipped, while the rest of their message was stored.",
     [](Samples& m) { m.add(m.node.service<ingest::MqttIngest>().counts().skipped_members); }},
};

constexpr Metric kProcess[] = {
    {"process_cpu_seconds_total", "counter", "", "CPU time used by the process.",
     [](Samples& m) { m.add(m.report.host.process_cpu_seconds); }},
    {"process_resident_memory_bytes", "gauge", "", "Resident memory of the process.",
     [](Samples& m) { m.add(m.report.host.process_rss_bytes); }},
    {"process_open_fds", "gauge", "", "Open file descriptors.", [](Samples& m) { m.add(m.report.host.process_files); }},
    {"process_max_fds", "gauge", "", "Limit on open file descriptors.",
     [](Samples& m) { m.add(m.report.host.process_files_max); }},
    {"process_start_time_seconds", "gauge", "", "Start time of the process in seconds since 1970.",
     [](Samples& m) { m.add(m.node.info().started.raw / 1000000); }},
};

constexpr Metric kNode[] = {
    {"ringlet_info", "gauge", "version name host_id", "Always 1; the labels identify the node.",
     [](Samples& m) {
       const NodeInfo& info = m.node.info();
       m.add(1, {info.version, info.name, to_string(info.host_id)});
     }},
    {"ringlet_uptime_seconds", "gauge", "", "Seconds since the node started.",
     [](Samples& m) { m.add(m.report.uptime.nanos / 1000000000); }},
    {"ringlet_shards", "gauge", "", "Number of shards (threads that own data).",
     [](Samples& m) { m.add(m.node.info().shards); }},
    {"ringlet_cql_connections", "gauge", "", "Open CQL connections.",
     [](Samples& m) { m.add(m.report.cql.connections); }},
    {"ringlet_cql_requests_total", "counter", "", "CQL requests served.",
     [](Samples& m) { m.add(m.report.cql.requests); }},
    {"ringlet_memory_limit_bytes", "gauge", "", "Memory limit of the node (--memory).",
     [](Samples& m) { m.add(m.node.info().memory_bytes); }},
    {"ringlet_memory_resident_bytes", "gauge", "", "Resident memory of the process.",
     [](Samples& m) { m.add(m.report.host.process_rss_bytes); }},
    {"ringlet_failed_syncs_total", "counter", "", "Failed fsync calls on files and directories.",
     [](Samples& m) { m.add(m.node.env().disk.failed_syncs()); }},
    {"ringlet_disk_full", "gauge", "", "1 while writes are rejected because the disk is full.",
     [](Samples& m) { m.add(m.report.disk_full); }},
    {"ringlet_clock_trusted", "gauge", "",
     "1 if the kernel reports the clock as synchronized or an operator has confirmed it.",
     [](Samples& m) { m.add(m.node.time().is_trusted()); }},
    {"ringlet_clock_behind_data", "gauge", "",
     "1 if stored writes have timestamps later than the clock. See `ringlet clock`.",
     [](Samples& m) { m.add(m.node.time().is_behind_data()); }},
    {"ringlet_future_sstables", "gauge", "", "Sstables with timestamps in the future, which override newer writes.",
     [](Samples& m) { m.add(m.report.engine().future_sstables); }},
    {"ringlet_disk_total_bytes", "gauge", "", "Size of the data directory's file system, excluding reserved blocks.",
     [](Samples& m) {
       if (m.report.disk) m.add(m.report.disk->total_bytes);
     }},
    {"ringlet_disk_seconds_until_full", "gauge", "",
     "Estimated time until the disk is full, at the recent write rate. Absent if the tables stop growing before.",
     [](Samples& m) {
       if (const auto& days = m.report.days_until_full) m.add(static_cast<uint64_t>(*days * 86400));
     }},
    {"ringlet_disk_free_bytes", "gauge", "", "Disk space available to the node.",
     [](Samples& m) {
       if (m.report.disk) m.add(m.report.disk->free_bytes);
     }},
    {"ringlet_quarantined_files", "gauge", "", "Files moved to quarantine at the last start.",
     [](Samples& m) { m.add(m.node.strays().quarantined.size()); }},
};

constexpr Metric kCommitLog[] = {
    {"ringlet_log_segments", "gauge", "", "Live commit log segments.",
     [](Samples& m) { m.add(m.report.log.segments); }},
    {"ringlet_log_live_bytes", "gauge", "", "Size of the live commit log segments.",
     [](Samples& m) { m.add(m.report.log.live_bytes); }},
    {"ringlet_log_written_bytes_total", "counter", "", "Bytes written to the commit log.",
     [](Samples& m) { m.add(m.report.log.bytes_written); }},
    {"ringlet_log_records_total", "counter", "", "Records written to the commit log.",
     [](Samples& m) { m.add(m.report.log.records); }},
    {"ringlet_log_syncs_total", "counter", "", "Fsyncs of the commit log.",
     [](Samples& m) { m.add(m.report.log.syncs); }},
    {"ringlet_log_replay_holes", "gauge", "", "Corrupt regions found in the commit log at the last start.",
     [](Samples& m) { m.add(m.node.replay_report().holes.size()); }},
};

constexpr Metric kFlash[] = {
    {"ringlet_user_written_bytes_total", "counter", "", "Encoded size of the mutations applied.",
     [](Samples& m) { m.add(m.report.engine().user_bytes); }},
    {"ringlet_flash_written_bytes_total", "counter", "cause", "Bytes written to flash.",
     [](Samples& m) { m.per_cause([&m](size_t i) { return m.report.written.by[i]; }); }},
    {"ringlet_flash_bytes_per_user_byte", "gauge", "cause",
     "Bytes written to flash per byte written by clients (write amplification).",
     [](Samples& m) { m.per_cause([&m](size_t i) { return m.report.per_user_byte(m.report.written.by[i]); }); }},
    {"ringlet_flash_last_day_bytes", "gauge", "cause", "Bytes written to flash in the last 24 hours of uptime.",
     [](Samples& m) { m.per_cause([&m](size_t i) { return m.report.last_day.by[i]; }); }},
    {"ringlet_flash_write_budget_bytes", "gauge", "", "Daily write budget that limits compaction; 0 means no limit.",
     [](Samples& m) { m.add(m.node.flash().budget()); }},
    {"ringlet_flash_over_budget", "gauge", "", "1 while the daily write budget is exceeded.",
     [](Samples& m) { m.add(m.report.over_budget(m.node.flash().budget())); }},
    {"ringlet_compactions_held", "gauge", "", "Tables whose compaction is postponed by the daily write budget.",
     [](Samples& m) { m.add(m.report.engine().compactions_held); }},
    {"ringlet_compactions_pressed_total", "counter", "",
     "Compactions run despite the write budget because too many sstables had accumulated.",
     [](Samples& m) { m.add(m.report.engine().compactions_pressed); }},
};

constexpr Metric kBackups[] = {
    {"ringlet_backups_on", "gauge", "", "1 while incremental backups are enabled.",
     [](Samples& m) { m.add(m.report.backups.on); }},
    {"ringlet_backups_gap", "gauge", "", "1 while incremental backups are enabled but failing.",
     [](Samples& m) { m.add(m.report.backups.on && !m.report.backups.linking); }},
};

constexpr Metric kRing[] = {
    {"ringlet_hint_bytes", "gauge", "", "Size of the hints stored on this node for writes that other nodes missed.",
     [](Samples& m) { m.add(m.report.ring->hint_bytes); }},
    {"ringlet_hints_lost_total", "counter", "",
     "Hints dropped because of the size limit, age or corruption. A repair delivers their writes.",
     [](Samples& m) { m.add(m.report.ring->hints_lost); }},
    {"ringlet_peer_up", "gauge", "peer", "1 while the peer responds to this node.",
     [](Samples& m) { m.per_peer([](const auto& p) { return p.answers; }); }},
    {"ringlet_peer_clock_ahead_seconds", "gauge", "peer", "How far the peer's clock is ahead of this node's.",
     [](Samples& m) { m.per_peer([](const auto& p) { return static_cast<double>(p.clock_ahead_s); }); }},
};

constexpr Metric kUplinks[] = {
    {"ringlet_uplink_waiting_rows", "gauge", "uplink", "Rows that the target has not acknowledged.",
     [](Samples& m) { m.per_uplink([](const auto& u) { return u.report.waiting_rows; }); }},
    {"ringlet_uplink_waiting_bytes", "gauge", "uplink", "Local size of the rows that the target has not acknowledged.",
     [](Samples& m) { m.per_uplink([](const auto& u) { return u.report.waiting_bytes; }); }},
    {"ringlet_uplink_sent_rows_total", "counter", "uplink", "Rows that the target has acknowledged.",
     [](Samples& m) { m.per_uplink([](const auto& u) { return u.report.sent_rows; }); }},
    {"ringlet_uplink_sent_bytes_total", "counter", "uplink", "Size of the values that the target has acknowledged.",
     [](Samples& m) { m.per_uplink([](const auto& u) { return u.report.sent_bytes; }); }},
    {"ringlet_uplink_refused_rows", "gauge", "uplink",
     "Rows that the target rejected, until cleared by `ringlet uplink noted`.",
     [](Samples& m) { m.per_uplink([](const auto& u) { return u.report.refused_rows; }); }},
    {"ringlet_uplink_lost_rows", "gauge", "uplink",
     "Rows dropped by the backlog's limits or expired in it, until cleared by `ringlet uplink noted`.",
     [](Samples& m) { m.per_uplink([](const auto& u) { return u.report.losses.rows; }); }},
    {"ringlet_uplink_trouble", "gauge", "uplink", "1 while the uplink has a delivery problem or is stalled.",
     [](Samples& m) {
       m.per_uplink(
           [](const auto& u) { return std::string_view(u.state()) == "waiting" || !u.report.trouble.empty() ? 1 : 0; });
     }},
};

constexpr Metric kRollups[] = {
    {"ringlet_rollup_written_windows_total", "counter", "keyspace table",
     "Windows written by the roll-up, including rewrites for late rows.",
     [](Samples& m) { m.per_rollup([](const auto& r) { return r.written_windows; }); }},
    {"ringlet_rollup_open_windows", "gauge", "keyspace table", "Windows with changes that are not written yet.",
     [](Samples& m) { m.per_rollup([](const auto& r) { return r.open_windows; }); }},
    {"ringlet_rollup_incomplete_windows_total", "counter", "keyspace table",
     "Windows that lack samples which were written to the source, for example because they expired first.",
     [](Samples& m) { m.per_rollup([](const auto& r) { return r.incomplete_windows; }); }},
    {"ringlet_rollup_trouble", "gauge", "keyspace table", "1 while an error prevents the roll-up from being updated.",
     [](Samples& m) { m.per_rollup([](const auto& r) { return uint64_t{!r.trouble.empty()}; }); }},
};

alerts::Overview alerts_of(const Samples& m) {
  const auto* service = m.node.find_service<alerts::Alerts>();
  return service == nullptr ? alerts::Overview{} : service->local_overview();
}

void per_alert_rule(Samples& m, uint64_t (*get)(const alerts::RuleStatus&)) {
  const alerts::Overview overview = alerts_of(m);
  for (const auto& status : overview.rules) m.add(get(status), {status.rule.name});
}

void per_alert_destination(Samples& m, uint64_t alerts::DestinationStatus::* count) {
  const alerts::Overview overview = alerts_of(m);
  for (const auto& status : overview.destinations) m.add(status.*count, {status.name});
}

constexpr Metric kAlerts[] = {
    {"ringlet_alert_series", "gauge", "rule", "Series that the rule watches, on the evaluating node.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return r.series; }); }},
    {"ringlet_alert_firing", "gauge", "rule", "Firing alerts of the rule.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return r.firing; }); }},
    {"ringlet_alert_rule_failing", "gauge", "rule", "1 while the rule cannot be evaluated.",
     [](Samples& m) { per_alert_rule(m, [](const auto& r) { return static_cast<uint64_t>(!r.error.empty()); }); }},
    {"ringlet_alert_waiting_changes", "gauge", "destination", "Changes of state that wait for delivery.",
     [](Samples& m) { per_alert_destination(m, &alerts::DestinationStatus::waiting); }},
    {"ringlet_alert_delivered_changes_total", "counter", "destination", "Changes of state that were delivered.",
     [](Samples& m) { per_alert_destination(m, &alerts::DestinationStatus::delivered); }},
    {"ringlet_alert_dropped_changes_total", "counter", "destination",
     "Changes of state that were dropped from a full queue.",
     [](Samples& m) { per_alert_destination(m, &alerts::DestinationStatus::dropped); }},
};

constexpr Metric kShards[] = {
    {"ringlet_writes_total", "counter", "shard", "Mutations applied.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.writes; }); }},
    {"ringlet_reads_total", "counter", "shard", "Reads started.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.reads; }); }},
    {"ringlet_memtable_bytes", "gauge", "shard", "Memory used by memtables.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.memtable_bytes; }); }},
    {"ringlet_flushes_total", "counter", "shard", "Memtables flushed to sstables.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.flushes; }); }},
    {"ringlet_flush_bytes_total", "counter", "shard", "Bytes written by flushes.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.flush_bytes; }); }},
    {"ringlet_pending_flushes", "gauge", "shard", "Memtables waiting to be flushed.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.pending_flushes; }); }},
    {"ringlet_left_batches", "gauge", "shard", "Partially applied logged batches that are being retried.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.left_batches; }); }},
    {"ringlet_compactions_total", "counter", "shard", "Compactions completed.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.compactions; }); }},
    {"ringlet_compaction_read_bytes_total", "counter", "shard", "Bytes read by compaction.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.compaction_read_bytes; }); }},
    {"ringlet_compaction_written_bytes_total", "counter", "shard", "Bytes written by compaction.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.compaction_written_bytes; }); }},
    {"ringlet_merged_for_reads_bytes_total", "counter", "shard",
     "Bytes written by extra compactions that were triggered by reads.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.merged_for_reads_bytes; }); }},
    {"ringlet_file_tasks", "gauge", "shard", "Running compactions and other sstable tasks.",
     [](Samples& m) { m.per_shard([](const auto& s) { return uint64_t{s.tasks.size()}; }); }},
    {"ringlet_pending_compactions", "gauge", "shard", "Compactions waiting or running.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.pending_compactions; }); }},
    {"ringlet_writes_slowed_total", "counter", "shard", "Writes delayed because compaction was lagging.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.writes_slowed; }); }},
    {"ringlet_writes_refused_behind_total", "counter", "shard", "Writes rejected because compaction was lagging.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.writes_refused_behind; }); }},
    {"ringlet_reads_refused_total", "counter", "shard", "Reads rejected for lack of memory.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.reads_refused; }); }},
    {"ringlet_cache_hits_total", "counter", "shard", "Blocks found in the block cache.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.cache.hits; }); }},
    {"ringlet_cache_misses_total", "counter", "shard", "Blocks read from sstables because they were not cached.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.cache.misses; }); }},
    {"ringlet_cache_bytes", "gauge", "shard", "Memory used by the block cache.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.cache.bytes; }); }},
    {"ringlet_cache_pinned_bytes", "gauge", "shard", "Block cache memory pinned by in_memory tables.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.cache.pinned_bytes; }); }},
    {"ringlet_cache_pins_refused_total", "counter", "shard",
     "Blocks of in_memory tables that did not fit in their half of the cache. Increase --memory.",
     [](Samples& m) { m.per_shard([](const auto& s) { return s.engine.cache.pins_refused; }); }},
};

uint64_t seconds_since_1970(Timestamp at) { return at.raw < 0 ? 0 : static_cast<uint64_t>(at.raw / 1000000); }

bool is_retained(const TableReport& t) { return may_have_horizon(t.table->options); }

void per_retained_table(Samples& m, uint64_t (*get)(const TableReport&)) {
  for (const TableReport& t : m.report.tables)
    if (is_retained(t)) m.add(get(t), {t.table->keyspace, t.table->name});
}

constexpr Metric kTables[] = {
    {"ringlet_table_memtable_bytes", "gauge", "keyspace table", "Memory used by the table's memtables.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.memtable_bytes; }); }},
    {"ringlet_table_sstables", "gauge", "keyspace table", "Number of sstables of the table.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.sstables; }); }},
    {"ringlet_table_damaged_sstables", "gauge", "keyspace table",
     "Sstables that compaction could not read. Run `ringlet scrub`.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.damaged_sstables; }); }},
    {"ringlet_table_sstable_bytes", "gauge", "keyspace table", "Size of the table's sstables.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.sstable_bytes; }); }},
    {"ringlet_table_rows_stored", "gauge", "keyspace table",
     "Rows in the table's sstables, including older versions of a row.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.rows; }); }},
    {"ringlet_table_flushed_bytes_total", "counter", "keyspace table",
     "Bytes written to the table's sstables by flushes.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.bytes_flushed; }); }},
    {"ringlet_table_compacted_bytes_total", "counter", "keyspace table",
     "Bytes written to the table's sstables by compactions.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.bytes_compacted; }); }},
    {"ringlet_table_tombstones", "gauge", "keyspace table", "Tombstones in the table's sstables.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.tombstones; }); }},
    {"ringlet_table_index_bytes", "gauge", "keyspace table", "Size of the table's index files.",
     [](Samples& m) { m.per_table([](const auto& t) { return t.counts.index_bytes; }); }},
    {"ringlet_table_oldest_write_seconds", "gauge", "keyspace table",
     "Oldest write timestamp that the table keeps, in seconds since 1970. Absent for an empty table.",
     [](Samples& m) {
       for (const TableReport& t : m.report.tables)
         if (t.counts.oldest_write.raw != INT64_MAX)
           m.add(seconds_since_1970(t.counts.oldest_write), {t.table->keyspace, t.table->name});
     }},
};

constexpr Metric kRetention[] = {
    {"ringlet_retention_max_bytes", "gauge", "keyspace table", "The table's max_bytes, or 0 if it has none.",
     [](Samples& m) {
       per_retained_table(m, [](const TableReport& t) { return retention_limits(t.table->options).max_bytes; });
     }},
    {"ringlet_retention_horizon_seconds", "gauge", "keyspace table",
     "Rows last written before this time are gone, in seconds since 1970. 0 while there is no horizon.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return seconds_since_1970(t.horizon); }); }},
    {"ringlet_retention_removed_rows_total", "counter", "keyspace table",
     "Rows below the horizon that were removed from sstables. A row counts in each sstable that had it.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return t.counts.rows_cut; }); }},
    {"ringlet_retention_evicted_rows_total", "counter", "keyspace table",
     "Rows removed in order of arrival, because their timestamps are equal or in the future. Check the writers.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return t.counts.rows_evicted; }); }},
    {"ringlet_retention_writes_below_horizon_total", "counter", "keyspace table",
     "Statements that this node coordinated with a timestamp below the horizon.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return t.writes_below_horizon; }); }},
};

constexpr MetricSection kSections[] = {
    {"Health", kHealth},
    {"Statements", kStatements},
    {"Line protocol and MQTT", kIngest},
    {"Process", kProcess},
    {"Node", kNode},
    {"Commit log", kCommitLog},
    {"Flash", kFlash},
    {"Backups", kBackups},
    {"Ring", kRing, "Present only on a member of a ring.",
     [](const NodeReport& report) { return report.ring.has_value(); }},
    {"Uplinks", kUplinks, "Present only while the node has an uplink.",
     [](const NodeReport& report) { return !report.uplinks.empty(); }},
    {"Roll-ups", kRollups, "Present only while there is a roll-up.",
     [](const NodeReport& report) { return !report.rollups.empty(); }},
    {"Alerts", kAlerts},
    {"Shards", kShards},
    {"Tables", kTables},
    {"Retention", kRetention, "Present only for tables that have, or have had, retention.",
     [](const NodeReport& report) { return std::ranges::any_of(report.tables, is_retained); }},
};

}  // namespace

std::span<const MetricSection> metric_sections() { return kSections; }

}  // namespace ringlet::http
