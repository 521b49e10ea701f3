// The hooks that do more than pass a call on to Uplinks.
#include "core/features/uplink/uplink_feature.h"

#include <algorithm>

#include "core/replication/rules/node_info.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

UplinkFeature::UplinkFeature(Node& node, std::shared_ptr<RetentionHolds> holds)
    : shards_(node.shards()),
      holds_(std::move(holds)),
      uplinks_(node.env(), node.local(), node.catalog(), node.shards(), *holds_, node.info().host_id,
               node.info().memory_bytes) {}

// An uplink holds unsent writes only in memory and in the commit log, which forgets them with their table's rows. A flush gives it a
// file of its own. The rows go even if that fails, because the disk may be full.
Task<void> UplinkFeature::before_rows_are_removed(std::vector<TableRef> tables) {
  const auto lines = co_await uplinks_.report();
  if (!lines) co_return;
  for (const TableRef& table : tables) {
    const auto forwards = [&](const Uplinks::Line& line) {
      return forwarding_of(*line.settings, table->keyspace, table->name).has_value();
    };
    auto flush = [&table](Shard& shard) -> Task<void> { std::ignore = co_await shard.engine.flush(table->id); };
    if (std::ranges::any_of(*lines, forwards)) co_await shards_.visit_all(flush);
  }
}

Task<Status> UplinkFeature::list_uplinks(std::vector<UplinkOfNode>& rows) {
  CO_TRY(std::vector<UplinkOfNode> own, co_await uplinks_.for_views());
  std::ranges::move(own, std::back_inserter(rows));
  co_return Status{};
}

}  // namespace ringlet
