// Each chosen node lists all that it has, shard by shard. There is no second try, because the caller's scan handles failing replicas.
#include "core/replication/series/tag_values.h"

#include "core/replication/rpc/earlier_releases.h"
#include "core/replication/series/page_fold.h"
#include "core/replication/series/scan_route.h"

namespace ringlet {
namespace series {
namespace {

constexpr Duration kListingWait = millis(1500);  // for each page of a peer

using TakeListed = std::function<bool(const ListedTagValue&)>;

// Empty: too few replicas are usable.
std::set<NodeIndex> listing_nodes(Replicas& replicas, const Placement& placement, const Table& table,
                                  Consistency level) {
  const Scan scan;
  const FoldPlan plan{table, scan};
  std::vector<Segment> segments;
  ScanRoute(replicas, placement, plan, level, {}, {}).add(0, ReadRange{}, segments);
  std::set<NodeIndex> nodes;
  for (const Segment& segment : segments) {
    if (segment.nodes.empty()) return {};
    nodes.insert(segment.nodes.begin(), segment.nodes.end());
  }
  return nodes;
}

Task<Result<Bytes>> fetch_values(Coordinator& coordinator, const Table& table, const RingNode* peer,
                                 FoldCommand command, const RequestContext& context) {
  if (peer == nullptr) co_return co_await fold_on_shard(coordinator.shards(), table, std::move(command), context);
  Replicas& replicas = *coordinator.replicas();
  Bytes request = encode_fold_request(replicas.view().known(), {encode_fold_command(command)});
  const Instant deadline = std::min(context.deadline, context.clock.now() + kListingWait);
  CO_TRY(FoldReply reply, co_await replicas.peers().call<FoldReply>(*peer, std::move(request), deadline));
  co_return std::move(reply.page);
}

// `peer` is null for this node.
Task<bool> list_node(Coordinator& coordinator, const Table& table, const RingNode* peer, ColumnId tag,
                     const RequestContext& context, const TakeListed& take) {
  FoldCommand command{.table = table.id, .shards = coordinator.shards().count(), .page_bytes = kFoldPageBytes};
  command.listing = {tag, {}};
  for (bool is_first = true; command.shard < command.shards; is_first = false) {
    const Result<Bytes> bytes = co_await fetch_values(coordinator, table, peer, command, context);
    const Result<ValuePage> page = bytes ? decode_value_page(*bytes) : fail(bytes.error());
    if (!page || !context.check()) co_return false;
    if (std::exchange(command.shards, page->shards) != page->shards && is_first) continue;
    if (!page->has_index || (!page->place.empty() && page->place <= command.listing->place)) co_return false;
    for (const ValuePage::Value& one : page->values)
      if (!take({one.bytes, one.short_token, page->series * page->shards})) co_return false;
    command.listing->place = page->place;
    if (page->place.empty()) ++command.shard;
    co_await Executor::current()->yield_if_due();
  }
  co_return true;
}

}  // namespace
}  // namespace series

Task<Result<bool>> list_tag_values(Coordinator& coordinator, TableRef table, ColumnId tag, SeriesReadOptions options,
                                   const RequestContext& context, std::function<bool(const ListedTagValue&)> take) {
  if (context.only != nullptr) co_return false;  // the index has the values of all series
  const PlacementRef placement = coordinator.placement_of(table->id);
  bool is_complete = false;
  if (!placement) {
    is_complete = co_await series::list_node(coordinator, *table, nullptr, tag, context, take);
    is_complete &= !coordinator.is_shared(table->id);
  } else if (Replicas& replicas = *coordinator.replicas(); all_test_fields(replicas.context())) {
    for (const NodeIndex index : series::listing_nodes(replicas, *placement, *table, options.level)) {
      const RingNode& node = placement->ring().node(index);
      const RingNode* const peer = replicas.is_self(node) ? nullptr : &node;
      is_complete = co_await series::list_node(coordinator, *table, peer, tag, context, take);
      if (!is_complete) break;
    }
    is_complete &= replicas.view().is_current(*placement);
  }
  CO_TRY_STATUS(context.check());
  co_return is_complete;
}

}  // namespace ringlet
