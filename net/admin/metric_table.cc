// The node's own metrics. Names and labels are a public interface: add to them, but never rename or remove one.
#include "net/admin/metric_table.h"
#include "core/features/features.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/storage/metadata/store_timer.h"
#include "core/storage/sstable/stray_files.h"

#include <algorithm>

namespace ringlet::http {
namespace {

const NodeReport& report_in(const MetricSource& m) { return *m.gathered<const NodeReport*>(); }

double seconds_of(Duration time) { return static_cast<double>(time.nanos) / 1e9; }

void per_cause(Samples& m, auto get) {
  for (size_t i = 0; i < kWriteCauses; ++i) m.add(get(i), {kWriteCauseNames[i]});
}

void per_shard(Samples& m, auto get) {
  for (size_t i = 0; i < report_in(m).shards.size(); ++i) m.add(get(report_in(m).shards[i]), {std::to_string(i)});
}

void per_table(Samples& m, auto get) {
  for (const TableReport& t : m.tables) m.add(get(t), {t.table->keyspace, t.table->name});
}

void per_peer(Samples& m, auto get) {
  for (const RingReport::Peer& peer : report_in(m).ring->peers) m.add(get(peer), {peer.address});
}

constexpr Metric kHealth[] = {
    {"ringlet_healthy", "gauge", "", "1 while the node is healthy, as reported by `ringlet status`.",
     [](Samples& m) { m.add(report_in(m).health.healthy()); }},
    {"ringlet_finding", "gauge", "code",
     "1 while this health finding is active. /api/v1/health explains it and gives the remedy.",
     [](Samples& m) {
       for (const std::string_view code : finding_codes())
         m.add(std::ranges::count(report_in(m).health.findings, code, &Finding::code), {std::string(code)});
     }},
    {"ringlet_card_seconds_left", "gauge", "",
     "Estimated time until the storage card wears out, at the recent write rate. Present only when it can be "
     "estimated.",
     [](Samples& m) {
       if (const auto& left = report_in(m).health.card_seconds_left) m.add(static_cast<uint64_t>(*left));
     }},
};

constexpr Metric kStatements[] = {
    {"ringlet_statement_seconds", "histogram", "kind",
     "Execution time of client statements. At thousands of statements per second, it is sampled.",
     [](Samples& m) {
       for (size_t k = 0; k < kStatementKinds; ++k)
         m.add_histogram(report_in(m).statements.kinds[k].times, kStatementKindNames[k]);
     }},
    {"ringlet_statement_errors_total", "counter", "kind error",
     "Failed statements, by cause: timed out, rejected for lack of capacity, failed on the node, or invalid.",
     [](Samples& m) {
       for (size_t k = 0; k < kStatementKinds; ++k)
         for (size_t f = 0; f < kFailureKinds; ++f)
           m.add(report_in(m).statements.kinds[k].failures[f], {kStatementKindNames[k], kFailureKindNames[f]});
     }},
    {"ringlet_hops_total", "counter", "to",
     "Single-partition reads and writes that a driver sent to a node or shard that does not own the partition.",
     [](Samples& m) {
       m.add(report_in(m).statements.node_hops, {"node"});
       m.add(report_in(m).statements.shard_hops, {"shard"});
     }},
};

constexpr Metric kProcess[] = {
    {"process_cpu_seconds_total", "counter", "", "CPU time used by the process.",
     [](Samples& m) { m.add(report_in(m).host.process_cpu_seconds); }},
    {"process_resident_memory_bytes", "gauge", "", "Resident memory of the process.",
     [](Samples& m) { m.add(report_in(m).host.process_rss_bytes); }},
    {"process_open_fds", "gauge", "", "Open file descriptors.",
     [](Samples& m) { m.add(report_in(m).host.process_files); }},
    {"process_max_fds", "gauge", "", "Limit on open file descriptors.",
     [](Samples& m) { m.add(report_in(m).host.process_files_max); }},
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
     [](Samples& m) { m.add(report_in(m).uptime.nanos / 1000000000); }},
    {"ringlet_shards", "gauge", "", "Number of shards (threads that own data).",
     [](Samples& m) { m.add(m.node.info().shards); }},
    {"ringlet_cql_connections", "gauge", "", "Open CQL connections.",
     [](Samples& m) { m.add(report_in(m).cql.connections); }},
    {"ringlet_cql_requests_total", "counter", "", "CQL requests served.",
     [](Samples& m) { m.add(report_in(m).cql.requests); }},
    {"ringlet_memory_limit_bytes", "gauge", "", "Memory limit of the node (--memory).",
     [](Samples& m) { m.add(m.node.info().memory_bytes); }},
    {"ringlet_memory_resident_bytes", "gauge", "", "Resident memory of the process.",
     [](Samples& m) { m.add(report_in(m).host.process_rss_bytes); }},
    {"ringlet_failed_syncs_total", "counter", "", "Failed fsync calls on files and directories.",
     [](Samples& m) { m.add(m.node.env().disk.failed_syncs()); }},
    {"ringlet_disk_full", "gauge", "", "1 while writes are rejected because the disk is full.",
     [](Samples& m) { m.add(report_in(m).disk_full); }},
    {"ringlet_clock_trusted", "gauge", "",
     "1 if the kernel reports the clock as synchronized, or an operator or a site's hub has confirmed it.",
     [](Samples& m) { m.add(m.node.time().is_trusted()); }},
    {"ringlet_clock_behind_data", "gauge", "",
     "1 if stored writes have timestamps later than the clock. See `ringlet clock`.",
     [](Samples& m) { m.add(m.node.time().is_behind_data()); }},
    {"ringlet_future_sstables", "gauge", "", "Sstables with timestamps in the future, which override newer writes.",
     [](Samples& m) { m.add(report_in(m).engine().future_sstables); }},
    {"ringlet_disk_total_bytes", "gauge", "", "Size of the data directory's file system, excluding reserved blocks.",
     [](Samples& m) {
       if (report_in(m).disk) m.add(report_in(m).disk->total_bytes);
     }},
    {"ringlet_disk_seconds_until_full", "gauge", "",
     "Estimated time until the disk is full, at the recent write rate. Absent if the tables stop growing before.",
     [](Samples& m) {
       if (const auto& days = report_in(m).days_until_full) m.add(static_cast<uint64_t>(*days * 86400));
     }},
    {"ringlet_disk_free_bytes", "gauge", "", "Disk space available to the node.",
     [](Samples& m) {
       if (report_in(m).disk) m.add(report_in(m).disk->free_bytes);
     }},
    {"ringlet_quarantined_files", "gauge", "", "Files moved to quarantine at the last start.",
     [](Samples& m) { m.add(m.node.strays().quarantined.size()); }},
};

constexpr Metric kCommitLog[] = {
    {"ringlet_log_segments", "gauge", "", "Live commit log segments.",
     [](Samples& m) { m.add(report_in(m).log.segments); }},
    {"ringlet_log_live_bytes", "gauge", "", "Size of the live commit log segments.",
     [](Samples& m) { m.add(report_in(m).log.live_bytes); }},
    {"ringlet_log_written_bytes_total", "counter", "", "Bytes written to the commit log.",
     [](Samples& m) { m.add(report_in(m).log.bytes_written); }},
    {"ringlet_log_records_total", "counter", "", "Records written to the commit log.",
     [](Samples& m) { m.add(report_in(m).log.records); }},
    {"ringlet_log_syncs_total", "counter", "", "Fsyncs of the commit log.",
     [](Samples& m) { m.add(report_in(m).log.syncs); }},
    {"ringlet_log_sync_seconds_total", "counter", "", "Time that the fsyncs of the commit log have taken.",
     [](Samples& m) { m.add(seconds_of(disk_timer_of(m.node.local()).history().total())); }},
    {"ringlet_log_sync_recent_seconds", "gauge", "", "Moving average of the time of the last fsyncs of the commit log.",
     [](Samples& m) { m.add(seconds_of(disk_timer_of(m.node.local()).history().usual())); }},
    {"ringlet_log_replay_holes", "gauge", "", "Corrupt regions found in the commit log at the last start.",
     [](Samples& m) { m.add(m.node.replay_report().holes.size()); }},
};

constexpr Metric kFlash[] = {
    {"ringlet_user_written_bytes_total", "counter", "", "Encoded size of the mutations applied.",
     [](Samples& m) { m.add(report_in(m).engine().user_bytes); }},
    {"ringlet_flash_written_bytes_total", "counter", "cause", "Bytes written to flash.",
     [](Samples& m) { per_cause(m, [&m](size_t i) { return report_in(m).written.by[i]; }); }},
    {"ringlet_flash_bytes_per_user_byte", "gauge", "cause",
     "Bytes written to flash per byte written by clients (write amplification).",
     [](Samples& m) {
       per_cause(m, [&m](size_t i) { return report_in(m).per_user_byte(report_in(m).written.by[i]); });
     }},
    {"ringlet_flash_last_day_bytes", "gauge", "cause", "Bytes written to flash in the last 24 hours of uptime.",
     [](Samples& m) { per_cause(m, [&m](size_t i) { return report_in(m).last_day.by[i]; }); }},
    {"ringlet_flash_write_budget_bytes", "gauge", "", "Daily write budget that limits compaction; 0 means no limit.",
     [](Samples& m) { m.add(m.node.flash().budget()); }},
    {"ringlet_flash_over_budget", "gauge", "", "1 while the daily write budget is exceeded.",
     [](Samples& m) { m.add(report_in(m).over_budget(m.node.flash().budget())); }},
    {"ringlet_compactions_held", "gauge", "", "Tables whose compaction is postponed by the daily write budget.",
     [](Samples& m) { m.add(report_in(m).engine().compactions_held); }},
    {"ringlet_compactions_pressed_total", "counter", "",
     "Compactions run despite the write budget because too many sstables had accumulated.",
     [](Samples& m) { m.add(report_in(m).engine().compactions_pressed); }},
};

constexpr Metric kBackups[] = {
    {"ringlet_backups_on", "gauge", "", "1 while incremental backups are enabled.",
     [](Samples& m) { m.add(report_in(m).backups.on); }},
    {"ringlet_backups_gap", "gauge", "", "1 while incremental backups are enabled but failing.",
     [](Samples& m) { m.add(report_in(m).backups.on && !report_in(m).backups.linking); }},
};

constexpr Metric kRing[] = {
    {"ringlet_hint_bytes", "gauge", "", "Size of the hints stored on this node for writes that other nodes missed.",
     [](Samples& m) { m.add(report_in(m).ring->hint_bytes); }},
    {"ringlet_hints_lost_total", "counter", "",
     "Hints dropped because of the size limit, age or corruption. A repair delivers their writes.",
     [](Samples& m) { m.add(report_in(m).ring->hints_lost); }},
    {"ringlet_peer_up", "gauge", "peer", "1 while the peer responds to this node.",
     [](Samples& m) { per_peer(m, [](const auto& p) { return p.answers; }); }},
    {"ringlet_peer_disk_slow", "gauge", "peer", "1 while the peer reports that its disk is slow or hangs.",
     [](Samples& m) { per_peer(m, [](const auto& p) { return p.pace.is_slow() || p.pace.is_hung(); }); }},
    {"ringlet_peer_disk_stall_seconds", "gauge", "peer",
     "How long the peer had been waiting for its disk at its last heartbeat; 0 below one second.",
     [](Samples& m) { per_peer(m, [](const auto& p) { return seconds_of(millis(p.pace.stall_ms)); }); }},
    {"ringlet_peer_clock_ahead_seconds", "gauge", "peer", "How far the peer's clock is ahead of this node's.",
     [](Samples& m) { per_peer(m, [](const auto& p) { return static_cast<double>(p.clock_ahead_s); }); }},
};

constexpr Metric kShards[] = {
    {"ringlet_writes_total", "counter", "shard", "Mutations applied.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.writes; }); }},
    {"ringlet_reads_total", "counter", "shard", "Reads started.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.reads; }); }},
    {"ringlet_memtable_bytes", "gauge", "shard", "Memory used by memtables.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.memtable_bytes; }); }},
    {"ringlet_flushes_total", "counter", "shard", "Memtables flushed to sstables.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.flushes; }); }},
    {"ringlet_flush_bytes_total", "counter", "shard", "Bytes written by flushes.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.flush_bytes; }); }},
    {"ringlet_pending_flushes", "gauge", "shard", "Memtables waiting to be flushed.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.pending_flushes; }); }},
    {"ringlet_left_batches", "gauge", "shard", "Partially applied logged batches that are being retried.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.left_batches; }); }},
    {"ringlet_compactions_total", "counter", "shard", "Compactions completed.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.compactions; }); }},
    {"ringlet_compaction_read_bytes_total", "counter", "shard", "Bytes read by compaction.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.compaction_read_bytes; }); }},
    {"ringlet_compaction_written_bytes_total", "counter", "shard", "Bytes written by compaction.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.compaction_written_bytes; }); }},
    {"ringlet_merged_for_reads_bytes_total", "counter", "shard",
     "Bytes written by extra compactions that were triggered by reads.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.merged_for_reads_bytes; }); }},
    {"ringlet_file_tasks", "gauge", "shard", "Running compactions and other sstable tasks.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return uint64_t{s.tasks.size()}; }); }},
    {"ringlet_pending_compactions", "gauge", "shard", "Compactions waiting or running.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.pending_compactions; }); }},
    {"ringlet_writes_slowed_total", "counter", "shard", "Writes delayed because compaction was lagging.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.writes_slowed; }); }},
    {"ringlet_writes_refused_behind_total", "counter", "shard", "Writes rejected because compaction was lagging.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.writes_refused_behind; }); }},
    {"ringlet_reads_refused_total", "counter", "shard", "Reads rejected for lack of memory.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.reads_refused; }); }},
    {"ringlet_cache_hits_total", "counter", "shard", "Blocks found in the block cache.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.cache.hits; }); }},
    {"ringlet_cache_misses_total", "counter", "shard", "Blocks read from sstables because they were not cached.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.cache.misses; }); }},
    {"ringlet_cache_disk_reads_total", "counter", "shard",
     "Those of the misses that the page cache could not serve either.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.cache.disk_reads; }); }},
    {"ringlet_cache_bytes", "gauge", "shard", "Memory used by the block cache.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.cache.bytes; }); }},
    {"ringlet_cache_pinned_bytes", "gauge", "shard", "Block cache memory pinned by in_memory tables.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.cache.pinned_bytes; }); }},
    {"ringlet_cache_pins_refused_total", "counter", "shard",
     "Blocks of in_memory tables that did not fit in their half of the cache. Increase --memory.",
     [](Samples& m) { per_shard(m, [](const auto& s) { return s.engine.cache.pins_refused; }); }},
};

constexpr Metric kTables[] = {
    {"ringlet_table_memtable_bytes", "gauge", "keyspace table", "Memory used by the table's memtables.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.memtable_bytes; }); }},
    {"ringlet_table_sstables", "gauge", "keyspace table", "Number of sstables of the table.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.sstables; }); }},
    {"ringlet_table_damaged_sstables", "gauge", "keyspace table",
     "Sstables that compaction could not read. Run `ringlet scrub`.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.damaged_sstables; }); }},
    {"ringlet_table_sstable_bytes", "gauge", "keyspace table", "Size of the table's sstables.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.sstable_bytes; }); }},
    {"ringlet_table_rows_stored", "gauge", "keyspace table",
     "Rows in the table's sstables, including older versions of a row.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.rows; }); }},
    {"ringlet_table_flushed_bytes_total", "counter", "keyspace table",
     "Bytes written to the table's sstables by flushes.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.bytes_flushed; }); }},
    {"ringlet_table_compacted_bytes_total", "counter", "keyspace table",
     "Bytes written to the table's sstables by compactions.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.bytes_compacted; }); }},
    {"ringlet_table_tombstones", "gauge", "keyspace table", "Tombstones in the table's sstables.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.tombstones; }); }},
    {"ringlet_table_index_bytes", "gauge", "keyspace table", "Size of the table's index files.",
     [](Samples& m) { per_table(m, [](const auto& t) { return t.counts.index_bytes; }); }},
    {"ringlet_table_oldest_write_seconds", "gauge", "keyspace table",
     "Oldest write timestamp that the table keeps, in seconds since 1970. Absent for an empty table.",
     [](Samples& m) {
       for (const TableReport& t : m.tables)
         if (t.counts.oldest_write.raw != INT64_MAX)
           m.add(seconds_since_1970(t.counts.oldest_write), {t.table->keyspace, t.table->name});
     }},
};

constexpr MetricSection kSections[] = {
    {"Health", kHealth},
    {"Statements", kStatements},
    {"Process", kProcess},
    {"Node", kNode},
    {"Commit log", kCommitLog},
    {"Flash", kFlash},
    {"Backups", kBackups},
    {"Ring", kRing, "Present only on a member of a ring.",
     [](const MetricSource& m) { return report_in(m).ring.has_value(); }},
    {"Shards", kShards},
    {"Tables", kTables},
};

void add_sections_after(std::string_view heading, std::vector<MetricSection>& sections) {
  for (const FeatureSpec& feature : feature_specs())
    for (const MetricSection& section : feature.metrics) {
      if (section.after != heading) continue;
      sections.push_back(section);
      add_sections_after(section.heading, sections);
    }
}

std::vector<MetricSection> ordered_sections() {
  std::vector<MetricSection> sections;
  for (const MetricSection& section : kSections) {
    sections.push_back(section);
    add_sections_after(section.heading, sections);
  }
  add_sections_after("", sections);
  return sections;
}

}  // namespace

std::span<const MetricSection> metric_sections() {
  static const std::vector<MetricSection> sections = ordered_sections();
  return sections;
}

}  // namespace ringlet::http
