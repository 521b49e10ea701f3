// A range without any replica has no rows, so it is never a gap.
#include "core/replication/rules/coverage.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/must.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

Coverage coverage_under(const Placement& placement, const std::set<NodeId>& nodes) {
  Coverage coverage;
  auto previous = static_cast<uint64_t>(INT64_MIN);
  for (const Placement::Range& range : placement.ranges()) {
    const auto last = static_cast<uint64_t>(range.last.raw);
    const double share = std::ldexp(static_cast<double>(last - std::exchange(previous, last)), -64);
    size_t replicas = 0;
    std::vector<std::string> absent;
    for (const NodeIndex index : placement.replicas_of(range).owners) {
      const RingNode& node = placement.ring().node(index);
      if (node.copy != RingNode::Copy::current && range.owners > 1) continue;
      ++replicas;
      if (!nodes.contains(node.id)) absent.push_back(node.address);
    }
    if (absent.size() <= replicas / 2) continue;
    (absent.size() == replicas ? coverage.missing : coverage.thin) += share;
    coverage.absent.insert(absent.begin(), absent.end());
  }
  return coverage;
}

}  // namespace

std::string Coverage::describe(const std::string& tables) const {
  MUST(!is_complete());
  std::string addresses;
  for (const std::string& address : absent) addresses += (addresses.empty() ? "" : ", ") + address;
  if (!has_gap()) return "writes to " + tables + " that reached only " + addresses;
  return "about " + std::to_string(std::max(1L, std::lround(missing * 100))) + " % of the rows of " + tables +
         ", which were only on " + addresses;
}

void Coverage::add(const Coverage& other) {
  missing = std::max(missing, other.missing);
  thin = std::max(thin, other.thin);
  absent.insert(other.absent.begin(), other.absent.end());
}

Coverage coverage_of(const RingRef& ring, std::span<const std::map<std::string, std::string>> replications,
                     const std::set<NodeId>& nodes) {
  MUST(ring != nullptr);
  Coverage worst;
  const auto is_accounted_for = [&nodes](const RingNode& node) {
    return node.tokens.empty() || nodes.contains(node.id);
  };
  if (std::ranges::all_of(ring->nodes(), is_accounted_for)) return worst;
  for (const auto& replication : replications) worst.add(coverage_under(Placement(ring, replication), nodes));
  return worst;
}

}  // namespace ringlet
