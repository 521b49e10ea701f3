// The node's numbers as JSON.
#include "net/admin/status_requests.h"

#include "core/base/json.h"
#include "core/node/memory_plan.h"
#include "core/node/startup/rebuild.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/storage/sstable/stray_files.h"
#include "net/admin/answers.h"
#include "net/admin/clock_requests.h"
#include "net/admin/health_requests.h"
#include "net/admin/metrics.h"
#include "net/admin/version_report.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

Json engine_json(const EngineCounts& c) {
  return {{"writes", c.writes},
          {"reads", c.reads},
          {"flushes", c.flushes},
          {"flush_bytes", c.flush_bytes},
          {"pending_flushes", c.pending_flushes},
          {"compactions", c.compactions},
          {"compaction_read_bytes", c.compaction_read_bytes},
          {"compaction_written_bytes", c.compaction_written_bytes},
          {"merged_for_reads_bytes", c.merged_for_reads_bytes},
          {"pending_compactions", c.pending_compactions},
          {"damaged_sstables", c.damaged_sstables}};
}

Json cache_json(const BlockCache::Counts& c) {
  return {{"hits", c.hits},
          {"misses", c.misses},
          {"blocks", c.blocks},
          {"bytes", c.bytes},
          {"capacity_bytes", c.capacity_bytes}};
}

Json memory_json(const NodeReport& report, const Node& node) {
  const MemoryPlan& plan = node.memory_plan();
  Json json = {{"limit_bytes", node.info().memory_bytes}};
  if (report.host.process_rss_bytes) json["resident_bytes"] = *report.host.process_rss_bytes;
  json["memtable_bytes"] = report.memtable_bytes();
  json["cache_bytes"] = report.engine().cache.bytes;
  json["plan"] = {{"memtable_bytes_per_shard", plan.memtable_bytes},
                  {"cache_bytes_per_shard", plan.cache_bytes},
                  {"request_bytes_per_shard", plan.request_bytes},
                  {"large_request_bytes", plan.large_request_bytes},
                  {"background_bytes", plan.background_bytes},
                  {"fixed_bytes", plan.fixed_bytes},
                  {"log_bytes_on_disk", plan.log_bytes}};
  return json;
}

Json log_json(const CommitLog::Counts& log, const LogReplayReport& replay) {
  return {{"segments", log.segments},
          {"live_bytes", log.live_bytes},
          {"bytes_written", log.bytes_written},
          {"records", log.records},
          {"syncs", log.syncs},
          {"replay",
           {{"segments", replay.segments},
            {"records", replay.records},
            {"bytes", replay.bytes},
            {"torn_tail", replay.torn_tail},
            {"torn", replay.torn},
            {"holes", replay.holes}}}};
}

Json written_json(const WrittenBytes& written) {
  Json json;
  for (size_t i = 0; i < kWriteCauses; ++i) json[kWriteCauseNames[i]] = written.by[i];
  json["total"] = written.total();
  return json;
}

Json flash_json(const NodeReport& report, const FlashMeter& flash) {
  const EngineCounts engine = report.engine();
  Json json = {{"user_bytes", engine.user_bytes},
               {"written_bytes", written_json(report.written)},
               {"last_day", written_json(report.last_day)},
               {"write_budget", flash.budget()},
               {"over_budget", report.over_budget(flash.budget())},
               {"compactions_held", engine.compactions_held},
               {"compactions_pressed", engine.compactions_pressed}};
  for (size_t i = 0; i < kWriteCauses; ++i)
    json["per_user_byte"][kWriteCauseNames[i]] = report.per_user_byte(report.written.by[i]);
  json["per_user_byte"]["total"] = report.per_user_byte(report.written.total());
  return json;
}

Json backup_state_json(const BackupState& state) {
  Json json = {{"on", state.on}, {"linking", state.linking}, {"run", state.run.number}, {"why", state.why}};
  json["since_ms"] = state.since.raw / 1000;
  return json;
}

Json rebuild_json(const RebuildReport& rebuild) {
  if (rebuild.why.empty()) return nullptr;
  return {{"why", rebuild.why}, {"tables", rebuild.tables}, {"files", rebuild.files}, {"left_out", rebuild.left_out}};
}

Json strays_json(const StrayReport& strays) {
  return {{"unlinked", strays.unlinked.size()}, {"quarantined", strays.quarantined}};
}

// For how long a snapshot keeps what DROP and TRUNCATE take away, and why none does now; empty: it does.
Json auto_snapshots_json(const NodeReport& report, const AutoSnapshots& snapshots) {
  const bool refused = report.disk && is_short_of_space(*report.disk);
  return {{"hours", snapshots.hours()}, {"refused", refused ? kShortOfSpace : ""}};
}

std::string status_text(const NodeReport& report, Node& node, const FileCommands& commands, const Identity& who) {
  const NodeInfo& info = node.info();
  Json json = {{"node",
                {{"name", info.name},
                 {"cluster", info.cluster_name},
                 {"host_id", to_string(info.host_id)},
                 {"data_center", info.data_center},
                 {"rack", info.rack},
                 {"address", info.address},
                 {"cql_port", info.cql_port},
                 {"http_port", info.http_port}}},
               {"version", info.version},
               {"release_version", kReleaseVersion},
               {"started_ms", info.started.raw / 1000},
               {"uptime_seconds", report.uptime.nanos / 1000000000},
               {"shards", info.shards},
               {"tables", report.tables.size()}};
  json["health"] = health_json(report.health, node, who);
  json["format"] = format_json(node.version_gate());
  json["clients"] = {{"connections", report.cql.connections}, {"requests", report.cql.requests}};
  json["memory"] = memory_json(report, node);
  json["log"] = log_json(report.log, node.replay_report());
  json["engine"] = engine_json(report.engine());
  json["flash"] = flash_json(report, node.flash());
  json["cache"] = cache_json(report.engine().cache);
  if (report.disk)
    json["disk"] = {{"total_bytes", report.disk->total_bytes}, {"free_bytes", report.disk->free_bytes}};
  else
    json["disk"] = {{"error", report.disk.error().detail}};
  json["disk"]["full"] = report.disk_full;
  json["disk"]["failed_syncs"] = node.env().disk.failed_syncs();
  json["clock"] = Json::parse(clock_text(report, node));
  json["backups"] = backup_state_json(report.backups);
  json["auto_snapshots"] = auto_snapshots_json(report, node.auto_snapshots());
  json["strays"] = strays_json(node.strays());
  json["rebuild"] = rebuild_json(node.rebuild_report());
  json["work"] = commands.oldest();
  return dump(json);
}

enum class Page : uint8_t { status, metrics };

Task<Response> show(Page page, Reporter& reporter, const FileCommands& commands, const Identity& who) {
  const auto report = co_await reporter.report();
  if (!report) co_return refuse(report.error());
  if (page == Page::status) co_return Response{.body = status_text(*report, reporter.node(), commands, who)};
  co_return Response{.content_type = "text/plain; version=0.0.4; charset=utf-8",
                     .body = metrics_text(*report, reporter.node())};
}

}  // namespace

void add_status_requests(Routes& routes, Reporter& reporter, const FileCommands& commands) {
  const auto shows = [&reporter, &commands](Page page) {
    return
        [&reporter, &commands, page](const Call&, const Identity& who) { return show(page, reporter, commands, who); };
  };
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/status", Need::login,
                "Reports the node's health and statistics, as `ringlet status --json` does.")
          .exposed_for(Exposure::monitoring)
          .returns("`node`, `version`, `release_version`, `started_ms`, `uptime_seconds`, `shards`, `tables`, "
                   "`health`, `clients`, `memory`, `log`, `engine`, `flash`, `cache`, `disk`, `clock`, "
                   "`backups`, `auto_snapshots`, `strays`, `rebuild`, `work` and `format`."),
      shows(Page::status));
  routes.add_for_caller(RouteSpec("GET", "/metrics", Need::login, "Exports the node's [metrics](metrics.md).")
                            .exposed_for(Exposure::monitoring)
                            .succeeds_with({{200, "text/plain"}})
                            .returns("Prometheus text format 0.0.4."),
                        shows(Page::metrics));
}

}  // namespace ringlet::http
