// A range's replicas are compared once for each block, and not at all where every node holds everything.
#include "core/replication/blocks/block_split.h"

#include <algorithm>

#include "core/data/shard_of.h"
#include "core/replication/rules/quorum.h"

namespace ringlet {
namespace {

using Members = std::pair<NodeSet, NodeSet>;  // owners, and joining nodes

Members members_of(const Placement& placement, const Placement::Range& range) {
  const ReplicaNodes nodes = placement.replicas_of(range);
  Members members;
  for (const NodeIndex node : nodes.owners) members.first.set(node.raw);
  for (const NodeIndex node : nodes.joining) members.second.set(node.raw);
  return members;
}

// Numbers the sets of replicas from 0, in the order in which they are asked for.
class ReplicaSets {
 public:
  explicit ReplicaSets(const Placement* placement) : placement_(placement) {
    if (placement == nullptr) return;
    const Members first = members_of(*placement, placement->ranges().front());
    const auto differs = [&](const Placement::Range& range) { return members_of(*placement, range) != first; };
    if (std::ranges::any_of(placement->ranges(), differs)) of_range_.assign(placement->ranges().size(), kUnknown);
  }

  bool is_single() const { return of_range_.empty(); }

  size_t number_of(Token token) {
    if (is_single()) return 0;
    const auto ranges = placement_->ranges();
    const auto range = std::ranges::lower_bound(ranges, token, {}, &Placement::Range::last);
    uint32_t& number = of_range_[static_cast<size_t>(range - ranges.begin())];
    if (number != kUnknown) return number;
    const Members members = members_of(*placement_, *range);
    number = static_cast<uint32_t>(std::ranges::find(sets_, members) - sets_.begin());
    if (number == sets_.size()) sets_.push_back(members);
    return number;
  }

 private:
  static constexpr uint32_t kUnknown = UINT32_MAX;
  const Placement* const placement_;
  std::vector<uint32_t> of_range_;
  std::vector<Members> sets_;
};

}  // namespace

std::vector<std::vector<uint32_t>> split_block(const ReadingBlock& block, uint16_t shards, const Placement* placement) {
  ReplicaSets sets(placement);
  std::vector<std::vector<uint32_t>> parts;
  if (shards == 1 && sets.is_single()) return parts;
  for (uint32_t i = 0; i < block.series.size(); ++i) {
    const Token token = block.series[i].token;
    const size_t part = sets.number_of(token) * shards + shard_of(token, shards).raw;
    if (part >= parts.size()) parts.resize(part + 1);
    parts[part].push_back(i);
  }
  std::erase_if(parts, [](const std::vector<uint32_t>& part) { return part.empty(); });
  if (parts.size() == 1) parts.clear();
  return parts;
}

}  // namespace ringlet
