// A first guess by the lengths of ranges, then a search that measures real placements.
#include "core/ring/token_allocator.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "core/env/seeded_rng.h"

namespace ringlet {
namespace {

constexpr int kMovesMax = 800;        // tried for one node; each places the whole ring once
constexpr double kEvenEnough = 0.01;  // standard deviation of what nodes hold, as a part of the mean: no further moves
constexpr double kWholeRing = 18446744073709551616.0;

// Nodes that the newcomer shares its load with. Where there are as many racks as copies, each rack holds one copy of
// everything, whatever the others' tokens are.
std::vector<Ring::Position> positions_of_peers(const Ring& ring, const RingNode& joining, uint32_t factor) {
  std::set<std::string> racks{joining.rack};
  for (const RingNode& node : ring.nodes())
    if (node.data_center == joining.data_center) racks.insert(node.rack);
  std::vector<Ring::Position> found;
  for (const Ring::Position& position : ring.positions()) {
    const RingNode& node = ring.node(position.node);
    if (node.data_center != joining.data_center) continue;
    if (racks.size() != factor || node.rack == joining.rack) found.push_back(position);
  }
  return found;
}

std::vector<Token> evenly_spaced(uint16_t count, uint64_t offset) {
  std::vector<Token> tokens;
  for (uint64_t i = 0; i < count; ++i) tokens.push_back(Token{static_cast<int64_t>(offset + i * (UINT64_MAX / count))});
  return tokens;
}

// Each token cuts the longest range of the peer that has most.
std::vector<Token> cut_from_peers(const std::vector<Ring::Position>& peers, uint16_t count) {
  struct Range {
    uint64_t after, length;
    NodeIndex owner;
  };
  std::vector<Range> ranges;
  std::map<NodeIndex, double> held;
  for (size_t i = 0; i < peers.size(); ++i) {
    const uint64_t after = static_cast<uint64_t>(peers[(i + peers.size() - 1) % peers.size()].token.raw);
    const uint64_t length = static_cast<uint64_t>(peers[i].token.raw) - after;
    ranges.push_back({after, peers.size() == 1 ? UINT64_MAX : length, peers[i].node});
    held[peers[i].node] += static_cast<double>(ranges.back().length);
  }
  double wanted = kWholeRing / static_cast<double>(held.size() + 1);
  std::vector<Token> tokens;
  for (uint16_t left = count; left > 0; --left) {
    const NodeIndex most = std::ranges::max_element(held, {}, [](const auto& entry) { return entry.second; })->first;
    const auto length_if_its = [most](const Range& range) { return range.owner == most ? range.length : 0; };
    Range& longest = *std::ranges::max_element(ranges, {}, length_if_its);
    const double cut = std::min(wanted / left, static_cast<double>(longest.length) * 0.75);
    longest.after += static_cast<uint64_t>(cut);
    longest.length -= static_cast<uint64_t>(cut);
    held[most] -= cut;
    wanted -= cut;
    tokens.push_back(Token{static_cast<int64_t>(longest.after)});
  }
  return tokens;
}

// Moves tokens that other nodes have to the next one that nobody has.
void make_free(const Ring& ring, std::vector<Token>& tokens) {
  std::set<Token> taken;
  for (const Ring::Position& position : ring.positions()) taken.insert(position.token);
  for (Token& token : tokens)
    while (!taken.insert(token).second) token.raw = token.raw == INT64_MAX ? INT64_MIN : token.raw + 1;
}

// Measures what the ring looks like with certain tokens of the newcomer.
class Trial {
 public:
  Trial(const Ring& ring, const RingNode& joining, uint32_t factor)
      : version_(ring.version()), nodes_(ring.nodes().begin(), ring.nodes().end()) {
    for (RingNode& node : nodes_) node.state = RingNode::State::normal;
    nodes_.push_back(joining);
    nodes_.back().state = RingNode::State::normal;
    replication_ = {{"class", "NetworkTopologyStrategy"}, {joining.data_center, std::to_string(factor)}};
  }

  // The standard deviation of what nodes hold, as a part of the mean; infinite where a token is somebody's already.
  double unevenness(const std::vector<Token>& tokens) {
    nodes_.back().tokens = tokens;
    auto ring = Ring::make(version_, nodes_);
    if (!ring) return HUGE_VAL;
    double sum = 0, squares = 0, nodes = 0;
    const std::vector<double> held = effective_ownership(Placement(*std::move(ring), replication_));
    for (size_t i = 0; i < held.size(); ++i) {
      if (nodes_[i].data_center != nodes_.back().data_center) continue;
      sum += held[i];
      squares += held[i] * held[i];
      ++nodes;
    }
    return std::sqrt(std::max(0.0, nodes * squares / (sum * sum) - 1));
  }

 private:
  const RingVersion version_;
  std::vector<RingNode> nodes_;
  std::map<std::string, std::string> replication_;
};

}  // namespace

std::vector<Token> allocate_tokens(const Ring& ring, const RingNode& joining, uint32_t factor, uint16_t count,
                                   uint64_t seed) {
  SeededRng dice(seed);
  const std::vector<Ring::Position> peers = positions_of_peers(ring, joining, factor);
  std::vector<Token> best = peers.empty() ? evenly_spaced(count, dice.next()) : cut_from_peers(peers, count);
  make_free(ring, best);
  Trial trial(ring, joining, factor);
  double least = trial.unevenness(best);
  for (int i = 0; i < kMovesMax && least > kEvenEnough; ++i) {
    std::vector<Token> moved = best;
    Token& token = moved[dice.below(count)];
    const uint64_t distance = dice.next() >> dice.below(16);  // anywhere, or near
    token.raw = static_cast<int64_t>(static_cast<uint64_t>(token.raw) + (dice.below(2) == 0 ? distance : -distance));
    const double now = trial.unevenness(moved);
    if (now >= least) continue;
    least = now;
    best = std::move(moved);
  }
  return best;
}

std::vector<std::pair<Token, Token>> held_by(const Placement& placement, const NodeId& node) {
  std::vector<std::pair<Token, Token>> held;
  const auto is_it = [&](NodeIndex index) { return placement.ring().node(index).id == node; };
  int64_t first = INT64_MIN;
  for (const Placement::Range& range : placement.ranges()) {
    const ReplicaNodes nodes = placement.replicas_of(range);
    if (std::ranges::any_of(nodes.owners, is_it) || std::ranges::any_of(nodes.joining, is_it)) {
      if (!held.empty() && held.back().second.raw + 1 == first)
        held.back().second = range.last;
      else
        held.emplace_back(Token{first}, range.last);
    }
    if (range.last.raw != INT64_MAX) first = range.last.raw + 1;
  }
  return held;
}

std::vector<double> effective_ownership(const Placement& placement) {
  std::vector<double> held(placement.ring().nodes().size());
  uint64_t after = static_cast<uint64_t>(INT64_MIN);
  for (const Placement::Range& range : placement.ranges()) {
    const uint64_t length = static_cast<uint64_t>(range.last.raw) - after;
    for (const NodeIndex node : placement.replicas_of(range).owners)
      held[node.raw] += static_cast<double>(length) / kWholeRing;
    after = static_cast<uint64_t>(range.last.raw);
  }
  return held;
}

}  // namespace ringlet
