// Prometheus text of a NodeReport.
#include "net/admin/metrics.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace ringlet::http {
namespace {

// Label values may hold anything but an unescaped backslash, quote or line feed.
std::string escaped(std::string_view value) {
  std::string out;
  for (const char c : value) {
    if (c == '\\' || c == '"') out += '\\';
    if (c == '\n')
      out += "\\n";
    else
      out += c;
  }
  return out;
}

using Labels = std::vector<std::pair<std::string_view, std::string>>;

class Metrics {
 public:
  void family(std::string_view name, std::string_view type, std::string_view help) {
    family_as("ringlet_" + std::string(name), type, help);
  }
  // Under a name that every program uses.
  void family_as(std::string name, std::string_view type, std::string_view help) {
    name_ = std::move(name);
    out_ += "# HELP " + name_ + " " + std::string(help) + "\n# TYPE " + name_ + " " + std::string(type) + "\n";
  }
  void value(uint64_t v, const Labels& labels = {}) { line(std::to_string(v), labels); }
  void value(double v, const Labels& labels = {}) { line(std::to_string(v), labels); }
  void gauge(std::string_view name, std::string_view help, uint64_t v) {
    family(name, "gauge", help);
    value(v);
  }
  void counter(std::string_view name, std::string_view help, uint64_t v) {
    family(name, "counter", help);
    value(v);
  }
  // REQUIRES: the family is a histogram.
  void histogram(const StatementCounts::Histogram& times, const Labels& labels) {
    const std::string family = std::exchange(name_, name_ + "_bucket");
    for (unsigned power = kFirstBucket; power <= kLastBucket; ++power)
      bucket(times.count_below(power), std::to_string(std::ldexp(1e-6, static_cast<int>(power))), labels);
    bucket(times.count(), "+Inf", labels);
    name_ = family + "_sum";
    value(times.seconds(), labels);
    name_ = family + "_count";
    value(times.count(), labels);
    name_ = family;
  }
  std::string take() { return std::move(out_); }

 private:
  static constexpr unsigned kFirstBucket = 6, kLastBucket = 24;  // 64 microseconds, 17 seconds
  void bucket(uint64_t count, std::string below, Labels labels) {
    labels.emplace_back("le", std::move(below));
    value(count, labels);
  }
  void line(const std::string& number, const Labels& labels) {
    out_ += name_;
    const char* before = "{";
    for (const auto& [name, value] : labels) {
      out_ += before + std::string(name) + "=\"" + escaped(value) + "\"";
      before = ",";
    }
    out_ += (labels.empty() ? " " : "} ") + number + "\n";
  }
  std::string out_, name_;
};

void node_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  m.family("info", "gauge", "Always 1; the labels identify the node.");
  m.value(uint64_t{1},
          {{"version", node.info().version}, {"name", node.info().name}, {"host_id", to_string(node.info().host_id)}});
  m.gauge("uptime_seconds", "Seconds since the node started.", static_cast<uint64_t>(report.uptime.nanos / 1000000000));
  m.gauge("shards", "Number of shards (threads that own data).", node.info().shards);
  m.gauge("cql_connections", "Open CQL connections.", report.cql.connections);
  m.counter("cql_requests_total", "CQL requests served.", report.cql.requests);
  m.gauge("memory_limit_bytes", "Memory limit of the node (--memory).", node.info().memory_bytes);
  if (report.host.process_rss_bytes)
    m.gauge("memory_resident_bytes", "Resident memory of the process.", *report.host.process_rss_bytes);
  m.counter("failed_syncs_total", "Failed fsync calls on files and directories.", node.env().disk.failed_syncs());
  m.gauge("disk_full", "1 while writes are rejected because the disk is full.", report.disk_full ? 1 : 0);
  m.gauge("clock_trusted", "1 if the kernel reports the clock as synchronized or an operator has confirmed it.",
          node.env().clock.trusted() ? 1 : 0);
  m.gauge("clock_behind_data", "1 if stored writes have timestamps later than the clock. See `ringlet clock`.",
          node.clock_mark().behind() ? 1 : 0);
  m.gauge("future_sstables", "Sstables with timestamps in the future, which override newer writes.",
          report.engine().future_sstables);
  if (report.disk) {
    m.gauge("disk_total_bytes", "Size of the data directory's file system, excluding reserved blocks.",
            report.disk->total_bytes);
    m.gauge("disk_free_bytes", "Disk space available to the node.", report.disk->free_bytes);
  }
}

void process_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  const HostReading& host = report.host;
  const auto tell = [&m](const char* name, const char* type, const char* help, const auto& value) {
    if (!value) return;
    m.family_as(name, type, help);
    m.value(*value);
  };
  tell("process_cpu_seconds_total", "counter", "CPU time used by the process.", host.process_cpu_seconds);
  tell("process_resident_memory_bytes", "gauge", "Resident memory of the process.", host.process_rss_bytes);
  tell("process_open_fds", "gauge", "Open file descriptors.", host.process_files);
  tell("process_max_fds", "gauge", "Limit on open file descriptors.", host.process_files_max);
  tell("process_start_time_seconds", "gauge", "Start time of the process in seconds since 1970.",
       std::optional(static_cast<uint64_t>(node.info().started.raw / 1000000)));
}

void health_metrics(Metrics& m, const Verdict& health) {
  m.gauge("healthy", "1 while the node is healthy, as reported by `ringlet status` and /healthz.",
          health.healthy() ? 1 : 0);
  m.family("finding", "gauge",
           "1 while this health finding is active. /api/v1/health explains it and gives the remedy.");
  for (const std::string_view code : finding_codes())
    m.value(static_cast<uint64_t>(std::ranges::count(health.findings, code, &Finding::code)),
            {{"code", std::string(code)}});
  if (health.card_seconds_left)
    m.gauge("card_seconds_left", "Estimated time until the storage card wears out, at the recent write rate.",
            static_cast<uint64_t>(*health.card_seconds_left));
}

void statement_metrics(Metrics& m, const StatementCounts& counts) {
  m.family("statement_seconds", "histogram",
           "Execution time of client statements. At thousands of statements per second, it is sampled.");
  for (size_t k = 0; k < kStatementKinds; ++k) m.histogram(counts.kinds[k].times, {{"kind", kStatementKindNames[k]}});
  m.family("statement_errors_total", "counter",
           "Failed statements, by cause: timed out, rejected for lack of capacity, failed on the node, or invalid.");
  for (size_t k = 0; k < kStatementKinds; ++k)
    for (size_t f = 0; f < kFailureKinds; ++f)
      m.value(counts.kinds[k].failures[f], {{"kind", kStatementKindNames[k]}, {"error", kFailureKindNames[f]}});
  m.family("hops_total", "counter",
           "Single-partition reads and writes that a driver sent to a node or shard that does not own the partition.");
  m.value(counts.node_hops, {{"to", "node"}});
  m.value(counts.shard_hops, {{"to", "shard"}});
}

void log_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  m.gauge("log_segments", "Live commit log segments.", report.log.segments);
  m.gauge("log_live_bytes", "Size of the live commit log segments.", report.log.live_bytes);
  m.counter("log_written_bytes_total", "Bytes written to the commit log.", report.log.bytes_written);
  m.counter("log_records_total", "Records written to the commit log.", report.log.records);
  m.counter("log_syncs_total", "Fsyncs of the commit log.", report.log.syncs);
  m.gauge("log_replay_holes", "Corrupt regions found in the commit log at the last start.",
          node.replay_report().holes.size());
  m.gauge("quarantined_files", "Files moved to quarantine at the last start.", node.strays().quarantined.size());
}

void flash_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  const EngineCounts engine = report.engine();
  const auto by_cause = [&](std::string_view name, std::string_view type, std::string_view help, auto value) {
    m.family(name, type, help);
    for (size_t i = 0; i < kWriteCauses; ++i) m.value(value(i), {{"cause", kWriteCauseNames[i]}});
  };
  m.counter("user_written_bytes_total", "Encoded size of the mutations applied.", engine.user_bytes);
  by_cause("flash_written_bytes_total", "counter", "Bytes written to flash.",
           [&](size_t i) { return report.written.by[i]; });
  by_cause("flash_bytes_per_user_byte", "gauge",
           "Bytes written to flash per byte written by clients (write amplification).",
           [&](size_t i) { return report.per_user_byte(report.written.by[i]); });
  by_cause("flash_last_day_bytes", "gauge", "Bytes written to flash in the last 24 hours of uptime.",
           [&](size_t i) { return report.last_day.by[i]; });
  const uint64_t budget = node.flash().budget();
  m.gauge("flash_write_budget_bytes", "Daily write budget that limits compaction; 0 means no limit.", budget);
  m.gauge("flash_over_budget", "1 while the daily write budget is exceeded.", report.over_budget(budget) ? 1 : 0);
  m.gauge("compactions_held", "Tables whose compaction is postponed by the daily write budget.",
          engine.compactions_held);
  m.counter("compactions_pressed_total",
            "Compactions run despite the write budget because too many sstables had accumulated.",
            engine.compactions_pressed);
}

template <class Get>
void per_shard(Metrics& m, const NodeReport& report, std::string_view name, std::string_view type,
               std::string_view help, Get get) {
  m.family(name, type, help);
  for (size_t s = 0; s < report.shards.size(); ++s)
    m.value(static_cast<uint64_t>(get(report.shards[s])), {{"shard", std::to_string(s)}});
}

void ring_metrics(Metrics& m, const RingReport& ring) {
  m.gauge("hint_bytes", "Size of the hints stored on this node for writes that other nodes missed.", ring.hint_bytes);
  m.counter("hints_lost_total",
            "Hints dropped because of the size limit, age or corruption. A repair delivers their writes.",
            ring.hints_lost);
  m.family("peer_up", "gauge", "1 while the peer responds to this node.");
  for (const RingReport::Peer& peer : ring.peers) m.value(uint64_t{peer.answers}, {{"peer", peer.address}});
  m.family("peer_clock_ahead_seconds", "gauge", "How far the peer's clock is ahead of this node's.");
  for (const RingReport::Peer& peer : ring.peers)
    m.value(static_cast<double>(peer.clock_ahead_s), {{"peer", peer.address}});
}

void backup_metrics(Metrics& m, const BackupState& backups) {
  m.gauge("backups_on", "1 while incremental backups are enabled.", backups.on ? 1 : 0);
  m.gauge("backups_gap", "1 while incremental backups are enabled but failing.",
          backups.on && !backups.linking ? 1 : 0);
}

template <class Get>
void per_uplink(Metrics& m, const NodeReport& report, std::string_view name, std::string_view type,
                std::string_view help, Get get) {
  m.family(name, type, help);
  for (const Uplinks::Line& line : report.uplinks)
    m.value(static_cast<uint64_t>(get(line.report)), {{"uplink", line.settings->name}});
}

void uplink_metrics(Metrics& m, const NodeReport& report) {
  if (report.uplinks.empty()) return;
  using R = const UplinkReport&;
  per_uplink(m, report, "uplink_waiting_rows", "gauge", "Rows that the target has not acknowledged.",
             [](R r) { return r.waiting_rows; });
  per_uplink(m, report, "uplink_waiting_bytes", "gauge", "Local size of the rows that the target has not acknowledged.",
             [](R r) { return r.waiting_bytes; });
  per_uplink(m, report, "uplink_sent_rows_total", "counter", "Statements that the target has acknowledged.",
             [](R r) { return r.sent_rows; });
  per_uplink(m, report, "uplink_sent_bytes_total", "counter", "Size of the values that the target has acknowledged.",
             [](R r) { return r.sent_bytes; });
  per_uplink(m, report, "uplink_refused_rows", "gauge",
             "Rows that the target rejected, until cleared by `ringlet uplink noted`.",
             [](R r) { return r.refused_rows; });
  per_uplink(m, report, "uplink_lost_rows", "gauge",
             "Rows dropped by the backlog's size or age limit, until cleared by `ringlet uplink noted`.",
             [](R r) { return r.losses.rows; });
  per_uplink(m, report, "uplink_trouble", "gauge", "1 while the uplink has a delivery problem.",
             [](R r) { return r.trouble.empty() ? 0 : 1; });
}

void rollup_metrics(Metrics& m, const NodeReport& report) {
  if (report.rollups.empty()) return;
  using R = const RollupStatus&;
  const auto each = [&](std::string_view name, std::string_view type, std::string_view help, uint64_t (*get)(R)) {
    m.family(name, type, help);
    for (R one : report.rollups) m.value(get(one), {{"keyspace", one.keyspace}, {"table", one.target}});
  };
  each("rollup_written_windows_total", "counter", "Windows written by the roll-up, including rewrites for late rows.",
       [](R r) { return r.written_windows; });
  each("rollup_open_windows", "gauge", "Windows with changes that are not written yet.",
       [](R r) { return r.open_windows; });
  each("rollup_trouble", "gauge", "1 while an error prevents the roll-up from being updated.",
       [](R r) { return uint64_t{!r.trouble.empty()}; });
}

void shard_metrics(Metrics& m, const NodeReport& report) {
  using S = const ShardReport&;
  per_shard(m, report, "writes_total", "counter", "Mutations applied.", [](S s) { return s.engine.writes; });
  per_shard(m, report, "reads_total", "counter", "Reads started.", [](S s) { return s.engine.reads; });
  per_shard(m, report, "memtable_bytes", "gauge", "Memory used by memtables.", [](S s) { return s.memtable_bytes; });
  per_shard(m, report, "flushes_total", "counter", "Memtables flushed to sstables.",
            [](S s) { return s.engine.flushes; });
  per_shard(m, report, "flush_bytes_total", "counter", "Bytes written by flushes.",
            [](S s) { return s.engine.flush_bytes; });
  per_shard(m, report, "pending_flushes", "gauge", "Memtables waiting to be flushed.",
            [](S s) { return s.engine.pending_flushes; });
  per_shard(m, report, "left_batches", "gauge", "Partially applied logged batches that are being retried.",
            [](S s) { return s.engine.left_batches; });
  per_shard(m, report, "compactions_total", "counter", "Compactions completed.",
            [](S s) { return s.engine.compactions; });
  per_shard(m, report, "compaction_read_bytes_total", "counter", "Bytes read by compaction.",
            [](S s) { return s.engine.compaction_read_bytes; });
  per_shard(m, report, "compaction_written_bytes_total", "counter", "Bytes written by compaction.",
            [](S s) { return s.engine.compaction_written_bytes; });
  per_shard(m, report, "merged_for_reads_bytes_total", "counter",
            "Bytes written by extra compactions that were triggered by reads.",
            [](S s) { return s.engine.merged_for_reads_bytes; });
  per_shard(m, report, "file_tasks", "gauge", "Running compactions and other sstable tasks.",
            [](S s) { return uint64_t{s.tasks.size()}; });
  per_shard(m, report, "pending_compactions", "gauge", "Compactions waiting or running.",
            [](S s) { return s.engine.pending_compactions; });
  per_shard(m, report, "writes_slowed_total", "counter", "Writes delayed because compaction was lagging.",
            [](S s) { return s.engine.writes_slowed; });
  per_shard(m, report, "writes_refused_behind_total", "counter", "Writes rejected because compaction was lagging.",
            [](S s) { return s.engine.writes_refused_behind; });
  per_shard(m, report, "reads_refused_total", "counter", "Reads rejected for lack of memory.",
            [](S s) { return s.engine.reads_refused; });
  per_shard(m, report, "cache_hits_total", "counter", "Blocks found in the block cache.",
            [](S s) { return s.engine.cache.hits; });
  per_shard(m, report, "cache_misses_total", "counter", "Blocks read from sstables because they were not cached.",
            [](S s) { return s.engine.cache.misses; });
  per_shard(m, report, "cache_bytes", "gauge", "Memory used by the block cache.",
            [](S s) { return s.engine.cache.bytes; });
  per_shard(m, report, "cache_pinned_bytes", "gauge", "Block cache memory pinned by in_memory tables.",
            [](S s) { return s.engine.cache.pinned_bytes; });
  per_shard(m, report, "cache_pins_refused_total", "counter",
            "Blocks of in_memory tables that did not fit in their half of the cache. Increase --memory.",
            [](S s) { return s.engine.cache.pins_refused; });
}

template <class Get>
void per_table(Metrics& m, const NodeReport& report, std::string_view name, std::string_view type,
               std::string_view help, Get get) {
  m.family(name, type, help);
  for (const TableReport& t : report.tables)
    m.value(static_cast<uint64_t>(get(t.counts)), {{"keyspace", t.table->keyspace}, {"table", t.table->name}});
}

void table_metrics(Metrics& m, const NodeReport& report) {
  using C = const TableCounts&;
  per_table(m, report, "table_memtable_bytes", "gauge", "Memory used by the table's memtables.",
            [](C c) { return c.memtable_bytes; });
  per_table(m, report, "table_sstables", "gauge", "Number of sstables of the table.", [](C c) { return c.sstables; });
  per_table(m, report, "table_damaged_sstables", "gauge",
            "Sstables that compaction could not read. Run `ringlet scrub`.", [](C c) { return c.damaged_sstables; });
  per_table(m, report, "table_sstable_bytes", "gauge", "Size of the table's sstables.",
            [](C c) { return c.sstable_bytes; });
  per_table(m, report, "table_rows_stored", "gauge", "Rows in the table's sstables, including older versions of a row.",
            [](C c) { return c.rows; });
  per_table(m, report, "table_flushed_bytes_total", "counter", "Bytes written to the table's sstables by flushes.",
            [](C c) { return c.bytes_flushed; });
  per_table(m, report, "table_compacted_bytes_total", "counter",
            "Bytes written to the table's sstables by compactions.", [](C c) { return c.bytes_compacted; });
  per_table(m, report, "table_tombstones", "gauge", "Tombstones in the table's sstables.",
            [](C c) { return c.tombstones; });
}

}  // namespace

std::string metrics_text(const NodeReport& report, const Node& node) {
  Metrics m;
  health_metrics(m, report.health);
  statement_metrics(m, report.statements);
  process_metrics(m, report, node);
  node_metrics(m, report, node);
  log_metrics(m, report, node);
  flash_metrics(m, report, node);
  backup_metrics(m, report.backups);
  if (report.ring) ring_metrics(m, *report.ring);
  uplink_metrics(m, report);
  rollup_metrics(m, report);
  shard_metrics(m, report);
  table_metrics(m, report);
  return m.take();
}

}  // namespace ringlet::http
