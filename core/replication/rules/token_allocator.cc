// A first guess by the lengths of ranges, then a search that measures real placements.
#include "core/replication/rules/token_allocator.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "core/env/seeded_rng.h"

namespace ringlet {
namespace {

using Replication = std::map<std::string, std::string>;

constexpr int kTrialsMax = 1000;       // for one node; each places the whole ring once
constexpr double kEvenEnough = 0.018;  // a search ends at this Trial::unevenness()
constexpr int kSearchesMax = 4;        // for a joining node, because one may end in a poor local minimum
constexpr double kFewerCopiesWeight = 0.1;
constexpr double kTokenGainMin = 0.002;  // of unevenness: less is not worth streaming the rows of one token
constexpr double kNodeGainMin = 0.004;   // the same for all tokens of a node. It makes every rebalance end
constexpr size_t kCandidatesMax = 8;     // nodes whose tokens are tried for one move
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

// The nodes that should hold as much as `node`.
NodeSet equals_of(const Placement& placement, const RingNode& node) {
  NodeSet equals;
  for (size_t i = 0; i < placement.ring().nodes().size(); ++i) {
    const RingNode& other = placement.ring().nodes()[i];
    equals[i] = !other.tokens.empty() && (!placement.factors().by_data_center || other.data_center == node.data_center);
  }
  return equals;
}

// What each of these nodes holds, counting only the first `copies` of them in each range.
std::vector<double> shares_among(const Placement& placement, const NodeSet& nodes, size_t copies) {
  std::vector<double> held(placement.ring().nodes().size());
  uint64_t after = static_cast<uint64_t>(INT64_MIN);
  for (const Placement::Range& range : placement.ranges()) {
    const uint64_t length = static_cast<uint64_t>(range.last.raw) - after;
    size_t counted = 0;
    for (const NodeIndex node : placement.replicas_of(range).owners)
      if (nodes[node.raw] && counted++ < copies) held[node.raw] += static_cast<double>(length) / kWholeRing;
    after = static_cast<uint64_t>(range.last.raw);
  }
  return held;
}

// The variance of their shares, relative to the mean.
double variance_among(const Placement& placement, const NodeSet& nodes, size_t copies) {
  double sum = 0, squares = 0;
  for (const double share : shares_among(placement, nodes, copies)) {
    sum += share;
    squares += share * share;
  }
  return sum == 0 ? 0 : std::max(0.0, static_cast<double>(nodes.count()) * squares / (sum * sum) - 1);
}

// Each node's distance from an even share, relative to that share.
std::vector<double> deviations(const Placement& placement) {
  const std::vector<double> held = effective_ownership(placement);
  std::vector<double> found(held.size());
  for (size_t i = 0; i < held.size(); ++i) {
    const NodeSet equals = equals_of(placement, placement.ring().nodes()[i]);
    double sum = 0;
    for (size_t other = 0; other < held.size(); ++other) sum += equals[other] ? held[other] : 0;
    if (equals[i] && sum > 0) found[i] = std::abs(held[i] * static_cast<double>(equals.count()) / sum - 1);
  }
  return found;
}

// Measures what the ring looks like with certain tokens of one node.
class Trial {
 public:
  Trial(const Ring& ring, const RingNode& subject, Replication replication) : replication_(std::move(replication)) {
    for (const RingNode& node : ring.nodes())
      if (node.id != subject.id) nodes_.push_back(node);
    nodes_.push_back(subject);
    for (RingNode& node : nodes_) node.state = RingNode::State::normal;
  }

  // About the relative standard deviation of the shares. Keyspaces with one or two copies count a little, so that they stay roughly even.
  // Infinite if a token is taken.
  double unevenness(const std::vector<Token>& tokens) {
    nodes_.back().tokens = tokens;
    auto ring = Ring::make(RingVersion{}, nodes_);
    if (!ring) return HUGE_VAL;
    const Placement placement(*std::move(ring), replication_);
    const NodeSet equals = equals_of(placement, nodes_.back());
    return std::sqrt(variance_among(placement, equals, SIZE_MAX) +
                     kFewerCopiesWeight *
                         (variance_among(placement, equals, 1) + variance_among(placement, equals, 2)));
  }

  // Moves one token at a time, and keeps each move that gains more than `gain_min`. Returns the total gain.
  double improve(std::vector<Token>& best, double gain_min, Rng& rng) {
    const double at_first = unevenness(best);
    double least = at_first;
    for (int i = 0; i < kTrialsMax && least > kEvenEnough; ++i) {
      std::vector<Token> moved = best;
      Token& token = moved[rng.below(moved.size())];
      const uint64_t shift = rng.below(10), distance = rng.next() >> shift;  // anywhere, or near
      token.raw = static_cast<int64_t>(static_cast<uint64_t>(token.raw) + (rng.below(2) == 0 ? distance : -distance));
      const double now = unevenness(moved);
      if (now >= least - gain_min) continue;
      least = now;
      best = std::move(moved);
    }
    return at_first - least;
  }

 private:
  std::vector<RingNode> nodes_;  // the subject is last
  const Replication replication_;
};

}  // namespace

std::vector<Token> allocate_tokens(const Ring& ring, const RingNode& joining, uint32_t factor, uint16_t count,
                                   uint64_t seed) {
  SeededRng dice(seed);
  const std::vector<Ring::Position> peers = positions_of_peers(ring, joining, factor);
  std::vector<Token> best = peers.empty() ? evenly_spaced(count, dice.next()) : cut_from_peers(peers, count);
  make_free(ring, best);
  Trial trial(ring, joining, {{"class", "NetworkTopologyStrategy"}, {joining.data_center, std::to_string(factor)}});
  const auto is_peer = [&](const RingNode& node) {
    return node.data_center == joining.data_center && !node.tokens.empty();
  };
  if (!peers.empty() && std::cmp_less(std::ranges::count_if(ring.nodes(), is_peer), factor))
    return best;  // each node holds everything
  const std::vector<Token> first_guess = best;
  for (int search = 0; search < kSearchesMax; ++search) {
    std::vector<Token> tokens = first_guess;
    trial.improve(tokens, 0, dice);
    if (trial.unevenness(tokens) < trial.unevenness(best)) best = std::move(tokens);
    if (trial.unevenness(best) < 2 * kEvenEnough) break;
  }
  return best;
}

double imbalance(const Placement& placement) {
  double worst = 0;
  for (const double deviation : deviations(placement)) worst = std::max(worst, deviation);
  return worst;
}

std::optional<RingNode> next_token_move(const Placement& placement) {
  if (imbalance(placement) <= kImbalanceTolerated) return std::nullopt;
  std::vector<double> untried = deviations(placement);
  for (size_t tried = 0; tried < kCandidatesMax; ++tried) {
    const auto worst = std::ranges::max_element(untried);
    if (std::exchange(*worst, 0) == 0) break;
    RingNode node = placement.ring().nodes()[static_cast<size_t>(worst - untried.begin())];
    std::vector<Token> tokens = node.tokens;
    SeededRng rng(static_cast<uint64_t>(tokens.front().raw));
    if (Trial(placement.ring(), node, placement.replication()).improve(tokens, kTokenGainMin, rng) < kNodeGainMin)
      continue;
    node.move = {TokenMove::Phase::streaming, std::move(tokens)};
    return node;
  }
  return std::nullopt;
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
  return shares_among(placement, NodeSet().set(), SIZE_MAX);
}

}  // namespace ringlet
