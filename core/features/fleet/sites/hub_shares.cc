// The part of Hub that measures the sites' shares of space, and exchanges their counts with the hub's other nodes.
#include <algorithm>

#include "core/catalog/logins/site_logins.h"
#include "core/env/run_on.h"
#include "core/features/fleet/sites/hub.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"
#include "core/storage/shard/shard.h"

namespace ringlet::fleet {
namespace {

void add_spaces(const Shard& shard, std::map<std::string, SpaceUse>& uses) {
  for (const auto& [keyspace_name, keyspace] : shard.schema->keyspaces)
    for (const auto& [name, table] : keyspace->tables) {
      const std::string space = space_of(*table);
      if (space != keyspace_name && table->partition_key.front().name != "site") continue;
      SpaceUse& use = uses[space];
      use.table = table;
      use.horizon = std::max(use.horizon, shard.horizons.current->of(table->id));
      if (const auto files = shard.engine.live_files(table->id))
        for (const ManifestFile& file : *files) use.bytes += file.bytes;
    }
}

}  // namespace

Task<void> Hub::measure_spaces() {
  const auto ask_disk = [this] { return node_.env().disk.space(); };
  const Result<DiskSpace> disk = co_await run_on(node_.env().local, ask_disk);
  std::map<std::string, SpaceUse> uses;
  auto add = [&uses](Shard& shard) -> Task<void> { co_return add_spaces(shard, uses); };
  co_await node_.shards().visit_all(add);
  node_.logins().sites().shares().measured(uses, disk ? disk->free_bytes : UINT64_MAX, *node_.catalog().schema(),
                                           node_.env().clock);
}

// Each node has a row with its ShareCounts, which are encoded like the traffic of month 0.
Task<void> Hub::follow_shares() {
  co_await measure_spaces();
  const auto cells = co_await run_as_node_on_any(node_, "SELECT name, record FROM ringlet_fleet.shares LIMIT 100");
  if (!cells) co_return;
  ShareCounts own, others;
  for (size_t i = 0; i < cells->size(); i += 2) {
    auto stored = from_bytes<MonthlyTraffic>((*cells)[i + 1]);
    if (!stored) continue;
    if ((*cells)[i] == to_string(node_.info().host_id))
      own.swap(stored->bytes);
    else
      SiteShares::add_node(stored->bytes, others);
  }
  SiteLogins& sites = node_.logins().sites();
  const bool has_new_usage = sites.follow_usage(own, *node_.catalog().schema(), node_.env().clock);
  SiteShares& shares = sites.shares();
  shares.follow(own, others, *node_.catalog().schema(), node_.env().clock);
  if (shares.take_news() || has_new_usage || !are_shares_stored_) co_await store_shares();
}

Task<void> Hub::store_shares() {
  const MonthlyTraffic counts{0, node_.logins().sites().counts(node_.env().clock)};
  if (counts.bytes.empty()) co_return;
  std::vector<Bytes> row{to_string(node_.info().host_id), to_bytes(counts)};
  const Status stored =
      co_await replace_own_row(node_, record_row("ringlet_fleet.shares"), std::move(row), Consistency::one);
  are_shares_stored_ = stored.has_value();
}

}  // namespace ringlet::fleet
