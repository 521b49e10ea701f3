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
  m.family("info", "gauge", "The node: always 1.");
  m.value(uint64_t{1},
          {{"version", node.info().version}, {"name", node.info().name}, {"host_id", to_string(node.info().host_id)}});
  m.gauge("uptime_seconds", "Seconds since the node started.", static_cast<uint64_t>(report.uptime.nanos / 1000000000));
  m.gauge("shards", "Threads that own data.", node.info().shards);
  m.gauge("cql_connections", "Connected CQL clients.", report.cql.connections);
  m.counter("cql_requests_total", "CQL requests served.", report.cql.requests);
  m.gauge("memory_limit_bytes", "The cap the node was given.", node.info().memory_bytes);
  if (report.host.process_rss_bytes)
    m.gauge("memory_resident_bytes", "Resident memory of the process.", *report.host.process_rss_bytes);
  m.counter("failed_syncs_total", "Syncs of files and folders that the medium refused.",
            node.env().disk.failed_syncs());
  m.gauge("disk_full", "1: writes are refused until there is room again.", report.disk_full ? 1 : 0);
  m.gauge("clock_trusted", "1: the kernel or an operator says that the clock is right.",
          node.env().clock.trusted() ? 1 : 0);
  m.gauge("clock_behind_data", "1: there are writes from later than the clock says. See `ringlet clock`.",
          node.clock_mark().behind() ? 1 : 0);
  m.gauge("future_sstables", "Files with timestamps that the clock has not reached: newer writes do not win over them.",
          report.engine().future_sstables);
  if (report.disk) {
    m.gauge("disk_total_bytes", "Size of the data directory's file system, without reserved blocks.",
            report.disk->total_bytes);
    m.gauge("disk_free_bytes", "Free to this process.", report.disk->free_bytes);
  }
}

void process_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  const HostReading& host = report.host;
  const auto tell = [&m](const char* name, const char* type, const char* help, const auto& value) {
    if (!value) return;
    m.family_as(name, type, help);
    m.value(*value);
  };
  tell("process_cpu_seconds_total", "counter", "Processor time of the process.", host.process_cpu_seconds);
  tell("process_resident_memory_bytes", "gauge", "Resident memory of the process.", host.process_rss_bytes);
  tell("process_open_fds", "gauge", "Open files and sockets.", host.process_files);
  tell("process_max_fds", "gauge", "As many may be open.", host.process_files_max);
  tell("process_start_time_seconds", "gauge", "When the process started, in seconds since 1970.",
       std::optional(static_cast<uint64_t>(node.info().started.raw / 1000000)));
}

void health_metrics(Metrics& m, const Verdict& health) {
  m.gauge("healthy", "1 while nothing is bad, as `ringlet status` and /healthz say.", health.healthy() ? 1 : 0);
  m.family("finding", "gauge", "1 while this is found: /api/v1/health says what it means and what to do.");
  for (const std::string_view code : finding_codes())
    m.value(static_cast<uint64_t>(std::ranges::count(health.findings, code, &Finding::code)),
            {{"code", std::string(code)}});
  if (health.card_seconds_left)
    m.gauge("card_seconds_left", "Until the memory card is worn out, at the pace of late.",
            static_cast<uint64_t>(*health.card_seconds_left));
}

void statement_metrics(Metrics& m, const StatementCounts& counts) {
  m.family("statement_seconds", "histogram",
           "Time to carry out the statements of clients. Where there are thousands a second, some are timed for all.");
  for (size_t k = 0; k < kStatementKinds; ++k) m.histogram(counts.kinds[k].times, {{"kind", kStatementKindNames[k]}});
  m.family("statement_errors_total", "counter",
           "Statements that failed: timeout, refused for want of room, failed by the node, invalid.");
  for (size_t k = 0; k < kStatementKinds; ++k)
    for (size_t f = 0; f < kFailureKinds; ++f)
      m.value(counts.kinds[k].failures[f], {{"kind", kStatementKindNames[k]}, {"error", kFailureKindNames[f]}});
  m.family("hops_total", "counter",
           "Reads and writes of one partition that a driver sent to another node or shard than one which owns it.");
  m.value(counts.node_hops, {{"to", "node"}});
  m.value(counts.shard_hops, {{"to", "shard"}});
}

void log_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  m.gauge("log_segments", "Commit log segments that are needed.", report.log.segments);
  m.gauge("log_live_bytes", "Bytes of those segments.", report.log.live_bytes);
  m.counter("log_written_bytes_total", "Bytes written to the commit log.", report.log.bytes_written);
  m.counter("log_records_total", "Records written to the commit log.", report.log.records);
  m.counter("log_syncs_total", "Syncs of the commit log.", report.log.syncs);
  m.gauge("log_replay_holes", "Damaged places that the last start found in the commit log.",
          node.replay_report().holes.size());
  m.gauge("quarantined_files", "Files that the last start moved to quarantine.", node.strays().quarantined.size());
}

void flash_metrics(Metrics& m, const NodeReport& report, const Node& node) {
  const EngineCounts engine = report.engine();
  const auto by_cause = [&](std::string_view name, std::string_view type, std::string_view help, auto value) {
    m.family(name, type, help);
    for (size_t i = 0; i < kWriteCauses; ++i) m.value(value(i), {{"cause", kWriteCauseNames[i]}});
  };
  m.counter("user_written_bytes_total", "Bytes of the mutations that were applied, as they are encoded.",
            engine.user_bytes);
  by_cause("flash_written_bytes_total", "counter", "Bytes written to flash.",
           [&](size_t i) { return report.written.by[i]; });
  by_cause("flash_bytes_per_user_byte", "gauge", "Bytes written to flash for each byte that users wrote.",
           [&](size_t i) { return report.per_user_byte(report.written.by[i]); });
  by_cause("flash_last_day_bytes", "gauge", "Bytes written to flash in the last 24 hours of running.",
           [&](size_t i) { return report.last_day.by[i]; });
  const uint64_t budget = node.flash().budget();
  m.gauge("flash_write_budget_bytes", "Bytes a day that compaction keeps to; 0: no bound.", budget);
  m.gauge("flash_over_budget", "1 while more than the daily budget was written.", report.over_budget(budget) ? 1 : 0);
  m.gauge("compactions_held", "Tables with a compaction that waits for the daily budget.", engine.compactions_held);
  m.counter("compactions_pressed_total", "Compactions that did not wait, because too many files had piled up.",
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
  m.gauge("hint_bytes", "Writes that other nodes have missed, kept on this node's disk.", ring.hint_bytes);
  m.counter("hints_lost_total", "Hints that were too many, too old or damaged: a repair brings their writes.",
            ring.hints_lost);
  m.family("peer_up", "gauge", "1 while that node answers this one.");
  for (const RingReport::Peer& peer : ring.peers) m.value(uint64_t{peer.answers}, {{"peer", peer.address}});
  m.family("peer_clock_ahead_seconds", "gauge", "How far that node's clock is ahead of this one's.");
  for (const RingReport::Peer& peer : ring.peers)
    m.value(static_cast<double>(peer.clock_ahead_s), {{"peer", peer.address}});
}

void backup_metrics(Metrics& m, const BackupState& backups) {
  m.gauge("backups_on", "Are incremental backups switched on?", backups.on ? 1 : 0);
  m.gauge("backups_gap", "They are on and cannot be made: 1 until they begin again.",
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
  per_uplink(m, report, "uplink_waiting_bytes", "gauge", "Their bytes, here.", [](R r) { return r.waiting_bytes; });
  per_uplink(m, report, "uplink_sent_rows_total", "counter", "Statements that the target has acknowledged.",
             [](R r) { return r.sent_rows; });
  per_uplink(m, report, "uplink_sent_bytes_total", "counter", "Bytes of their values.",
             [](R r) { return r.sent_bytes; });
  per_uplink(m, report, "uplink_refused_rows", "gauge",
             "Rows that the target does not take, until somebody takes note.", [](R r) { return r.refused_rows; });
  per_uplink(m, report, "uplink_lost_rows", "gauge", "Rows that waited too long or were too many, until then.",
             [](R r) { return r.losses.rows; });
  per_uplink(m, report, "uplink_trouble", "gauge", "1: something does not get through.",
             [](R r) { return r.trouble.empty() ? 0 : 1; });
}

void rollup_metrics(Metrics& m, const NodeReport& report) {
  if (report.rollups.empty()) return;
  using R = const RollupStatus&;
  const auto each = [&](std::string_view name, std::string_view type, std::string_view help, uint64_t (*get)(R)) {
    m.family(name, type, help);
    for (R one : report.rollups) m.value(get(one), {{"keyspace", one.keyspace}, {"table", one.target}});
  };
  each("rollup_written_windows_total", "counter", "Rows that a roll-up has written, for late rows again.",
       [](R r) { return r.written_windows; });
  each("rollup_open_windows", "gauge", "Windows that have changes, and are not written yet.",
       [](R r) { return r.open_windows; });
  each("rollup_trouble", "gauge", "1: the roll-up is not filled.", [](R r) { return uint64_t{!r.trouble.empty()}; });
}

void shard_metrics(Metrics& m, const NodeReport& report) {
  using S = const ShardReport&;
  per_shard(m, report, "writes_total", "counter", "Mutations applied.", [](S s) { return s.engine.writes; });
  per_shard(m, report, "reads_total", "counter", "Reads begun.", [](S s) { return s.engine.reads; });
  per_shard(m, report, "memtable_bytes", "gauge", "Memory of memtables.", [](S s) { return s.memtable_bytes; });
  per_shard(m, report, "flushes_total", "counter", "Memtables written as sstables.",
            [](S s) { return s.engine.flushes; });
  per_shard(m, report, "flush_bytes_total", "counter", "Bytes written by flushes.",
            [](S s) { return s.engine.flush_bytes; });
  per_shard(m, report, "pending_flushes", "gauge", "Memtables that wait to be written.",
            [](S s) { return s.engine.pending_flushes; });
  per_shard(m, report, "left_batches", "gauge", "Logged batches that were applied in part and are tried again.",
            [](S s) { return s.engine.left_batches; });
  per_shard(m, report, "compactions_total", "counter", "Compactions done.", [](S s) { return s.engine.compactions; });
  per_shard(m, report, "compaction_read_bytes_total", "counter", "Bytes read by compaction.",
            [](S s) { return s.engine.compaction_read_bytes; });
  per_shard(m, report, "compaction_written_bytes_total", "counter", "Bytes written by compaction.",
            [](S s) { return s.engine.compaction_written_bytes; });
  per_shard(m, report, "merged_for_reads_bytes_total", "counter",
            "Of those, by merges that reads asked for beyond what writing needs.",
            [](S s) { return s.engine.merged_for_reads_bytes; });
  per_shard(m, report, "file_tasks", "gauge", "Compactions and other work on files that runs.",
            [](S s) { return uint64_t{s.tasks.size()}; });
  per_shard(m, report, "pending_compactions", "gauge", "Compactions that wait or run.",
            [](S s) { return s.engine.pending_compactions; });
  per_shard(m, report, "writes_slowed_total", "counter", "Writes that waited for compaction to keep up.",
            [](S s) { return s.engine.writes_slowed; });
  per_shard(m, report, "writes_refused_behind_total", "counter", "Writes refused for compaction that did not keep up.",
            [](S s) { return s.engine.writes_refused_behind; });
  per_shard(m, report, "reads_refused_total", "counter", "Reads refused for want of memory.",
            [](S s) { return s.engine.reads_refused; });
  per_shard(m, report, "cache_hits_total", "counter", "Blocks found in the cache.",
            [](S s) { return s.engine.cache.hits; });
  per_shard(m, report, "cache_misses_total", "counter", "Blocks read from files.",
            [](S s) { return s.engine.cache.misses; });
  per_shard(m, report, "cache_bytes", "gauge", "Memory of the block cache.", [](S s) { return s.engine.cache.bytes; });
  per_shard(m, report, "cache_pinned_bytes", "gauge", "Of it, tables that are in_memory.",
            [](S s) { return s.engine.cache.pinned_bytes; });
  per_shard(
      m, report, "cache_pins_refused_total", "counter",
      "Blocks of tables that are in_memory for which their half of the cache had no room: give the node more --memory.",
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
  per_table(m, report, "table_memtable_bytes", "gauge", "Memory of the table's memtables.",
            [](C c) { return c.memtable_bytes; });
  per_table(m, report, "table_sstables", "gauge", "Files of the table.", [](C c) { return c.sstables; });
  per_table(m, report, "table_damaged_sstables", "gauge", "Files that a merge could not read: run `ringlet scrub`.",
            [](C c) { return c.damaged_sstables; });
  per_table(m, report, "table_sstable_bytes", "gauge", "Bytes of those files.", [](C c) { return c.sstable_bytes; });
  per_table(m, report, "table_rows_stored", "gauge", "Rows in files, older versions of a row included.",
            [](C c) { return c.rows; });
  per_table(m, report, "table_flushed_bytes_total", "counter", "Bytes that flushes wrote to files of the table.",
            [](C c) { return c.bytes_flushed; });
  per_table(m, report, "table_compacted_bytes_total", "counter", "Bytes that compactions wrote to files of the table.",
            [](C c) { return c.bytes_compacted; });
  per_table(m, report, "table_tombstones", "gauge", "Deletions in files.", [](C c) { return c.tombstones; });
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
