// Asks every shard for its counts, then the node's parts, then the host.
#include "net/admin/node_report.h"

#include "core/env/run_on.h"
#include "core/features/health/disk_forecast.h"
#include "core/features/retention/retention.h"
#include "core/features/retention/retention_hold.h"
#include "core/membership/ring_keeper.h"
#include "core/node/upkeep/flash_meter.h"
#include "net/admin/metric_table.h"

namespace ringlet::http {
namespace {

std::vector<TableReport> table_reports(const Schema& schema, const std::vector<ShardReport>& shards,
                                       const RetentionHolds& holds) {
  std::vector<TableReport> reports;
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      TableReport report{table, {}, holds.horizon(table->id)};
      for (const ShardReport& shard : shards) {
        const auto found = shard.tables.find(table->id);
        if (found != shard.tables.end()) add_up(report.counts, found->second);
        const auto late = shard.writes_below_horizon.find(table->id);
        if (late != shard.writes_below_horizon.end()) report.writes_below_horizon += late->second;
      }
      reports.push_back(std::move(report));
    }
  return reports;
}

std::optional<double> forecast(const NodeReport& report, Timestamp now) {
  if (!report.disk) return std::nullopt;
  std::vector<TableGrowth> tables;
  tables.reserve(report.tables.size());
  for (const TableReport& t : report.tables) tables.push_back(table_growth(*t.table, t.counts, now));
  return days_until_full(tables, report.disk_full ? 0 : report.disk->free_bytes);
}

RingReport ring_report(const Ring& ring, const RingKeeper& keeper, const NodeId& own) {
  RingReport report{{}, keeper.hints()->bytes(), keeper.hints()->forgotten()};
  for (const RingNode& other : ring.nodes()) {
    const RingKeeper::Sight sight = keeper.sight_of(other.id);
    if (other.id != own) report.peers.push_back({other.address, sight.answers, sight.clock_ahead_s, sight.pace});
  }
  return report;
}

}  // namespace

EngineCounts NodeReport::engine() const {
  EngineCounts sum;
  for (const ShardReport& shard : shards) add_up(sum, shard.engine);
  return sum;
}

double NodeReport::per_user_byte(uint64_t bytes) const {
  const uint64_t user = engine().user_bytes;
  return user == 0 ? 0 : static_cast<double>(bytes) / static_cast<double>(user);
}

size_t NodeReport::memtable_bytes() const {
  size_t sum = 0;
  for (const ShardReport& shard : shards) sum += shard.memtable_bytes;
  return sum;
}

Task<Result<NodeReport>> Reporter::report() { return guard_.run(gather()); }

Task<Result<Verdict>> Reporter::verdict() { return guard_.run(health_.look()); }

Task<Result<NodeReport>> Reporter::gather() {
  NodeReport report;
  report.cql = co_await cql_();
  auto ask = [&report](Shard& shard) -> Task<Status> {
    Engine& engine = shard.engine;
    report.shards.push_back(
        {engine.counts(), engine.memtable_bytes(), engine.table_counts(), engine.tasks(), shard.horizons.writes_below});
    report.statements.merge(shard.requests.statements.settled());
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node_.shards().run_on_all(ask));
  report.tables = table_reports(*node_.catalog().schema(), report.shards, node_.service<Retention>().holds());
  CO_TRY(report.health, co_await health_.look());
  report.log = node_.log().counts();
  report.written = node_.flash().written(report.engine());
  report.last_day = node_.flash().last_day(report.written);
  report.backups = co_await node_.backups().state();
  for (const MetricSection& section : metric_sections()) {
    if (section.gather == nullptr) continue;
    CO_TRY_STATUS(co_await section.gather(node_, report.gathered[section.heading]));
  }
  if (const RingRef ring = co_await node_.catalog().ring(); ring && !node_.ring_keeper().is_alone())
    report.ring = ring_report(*ring, node_.ring_keeper(), node_.info().host_id);
  report.disk_full = node_.local().reserve().full();
  report.uptime = node_.env().clock.now() - started_;
  // Files are read where waiting harms no request.
  const auto read_host = [&] {
    report.host = probe_.read_now();
    report.disk = node_.env().disk.space();
  };
  co_await run_on(node_.env().local, read_host);
  report.days_until_full = forecast(report, node_.env().clock.wall());
  co_return report;
}

}  // namespace ringlet::http
