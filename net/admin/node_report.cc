// Asks every shard for its counts, then the node's parts, then the host.
#include "net/admin/node_report.h"

#include "core/env/run_on.h"
#include "core/membership/ring_keeper.h"
#include "core/node/flash_meter.h"

namespace ringlet::http {
namespace {

std::vector<TableReport> table_reports(const Schema& schema, const std::vector<ShardReport>& shards) {
  std::vector<TableReport> reports;
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      TableReport report{table, {}};
      for (const ShardReport& shard : shards) {
        const auto found = shard.tables.find(table->id);
        if (found != shard.tables.end()) add_up(report.counts, found->second);
      }
      reports.push_back(std::move(report));
    }
  return reports;
}

RingReport ring_report(const Ring& ring, const RingKeeper& keeper, const NodeId& own) {
  RingReport report{{}, keeper.hints()->bytes(), keeper.hints()->forgotten()};
  for (const RingNode& other : ring.nodes()) {
    const RingKeeper::Sight sight = keeper.sight_of(other.id);
    if (other.id != own) report.peers.push_back({other.address, sight.answers, sight.clock_ahead_s});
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

Task<Result<NodeReport>> Reporter::report() {
  NodeReport report;
  report.cql = co_await cql_();
  auto ask = [&report](Shard& shard) -> Task<Status> {
    Engine& engine = shard.engine;
    report.shards.push_back({engine.counts(), engine.memtable_bytes(), engine.table_counts(), engine.tasks()});
    report.statements.merge(shard.requests.statements.settled());
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node_.shards().run_on_all(ask));
  report.tables = table_reports(*node_.catalog().schema(), report.shards);
  CO_TRY(report.health, co_await health_.look());
  report.log = node_.log().counts();
  report.written = node_.flash().written(report.engine());
  report.last_day = node_.flash().last_day(report.written);
  report.backups = co_await node_.backups().state();
  CO_TRY(report.uplinks, co_await node_.uplinks().report());
  if (const RingRef ring = co_await node_.catalog().ring(); ring && !node_.ring_keeper().is_alone())
    report.ring = ring_report(*ring, node_.ring_keeper(), node_.info().host_id);
  report.rollups = rollups_.status();
  report.disk_full = node_.local().reserve().full();
  report.uptime = node_.env().clock.now() - started_;
  // Files are read where waiting harms no request.
  const auto read_host = [&] {
    report.host = probe_.read_now();
    report.disk = node_.env().disk.space();
  };
  co_await run_on(node_.env().local, read_host);
  co_return report;
}

}  // namespace ringlet::http
