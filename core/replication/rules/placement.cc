// Walks around the ring once for each range of tokens. Where a node joins or leaves there are two rings to walk: with it and without.
// Where a node moves its tokens, the second ring has its other ones. Reads go by one of them, writes by both.
#include "core/replication/rules/placement.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/data/replication_map.h"

namespace ringlet {
namespace {

constexpr size_t kPlacementsKept = 64;  // kinds of replication that a shard has tables for; one more: all are made anew

// Finds the nodes for a token among those that count at a time.
class Walk {
 public:
  Walk(const Ring& ring, const ReplicationFactors& factors, bool with_moving);

  // Appends to `found` whom the factors ask for, beginning with the first node at `token` or after it.
  void replicas_from(Token token, std::vector<NodeIndex>& found) const;

 private:
  // What is still wanted of a data centre; under SimpleStrategy all nodes are in one.
  struct Wanted {
    uint32_t nodes = 0;
    uint32_t rack_repeats = 0;  // of them, how many may be in a rack that has one already
  };
  struct Place {
    size_t center = 0, rack = 0;
  };
  static constexpr size_t kNowhere = SIZE_MAX;

  std::vector<Ring::Position> positions_;
  std::vector<Place> places_;   // by node
  std::vector<Wanted> wanted_;  // by data centre
};

Walk::Walk(const Ring& ring, const ReplicationFactors& factors, bool with_moving) {
  std::vector<std::string> centers;
  std::vector<uint32_t> racks_in, nodes_in;
  std::map<std::pair<std::string, std::string>, size_t> racks;
  for (const RingNode& node : ring.nodes()) {
    const std::string center = factors.by_data_center ? node.data_center : std::string();
    const bool counts = (with_moving || !node.is_moving() || node.moves_tokens()) && !node.tokens.empty() &&
                        (!factors.by_data_center || factors.of_center.contains(center));
    if (!counts) {
      places_.push_back({kNowhere, 0});
      continue;
    }
    const size_t at = static_cast<size_t>(std::ranges::find(centers, center) - centers.begin());
    if (at == centers.size()) {
      centers.push_back(center);
      racks_in.push_back(0);
      nodes_in.push_back(0);
    }
    const auto [rack, is_new] = racks.try_emplace({center, node.rack}, racks.size());
    racks_in[at] += is_new;
    ++nodes_in[at];
    places_.push_back({at, rack->second});
  }
  for (size_t i = 0; i < centers.size(); ++i) {
    const uint32_t factor = factors.in(centers[i]);
    const uint32_t repeats = factors.by_data_center ? factor - std::min(factor, racks_in[i]) : factor;
    wanted_.push_back({std::min(factor, nodes_in[i]), repeats});
  }
  for (const Ring::Position& position : ring.positions())
    if (places_[position.node.raw].center != kNowhere) positions_.push_back(position);
  const RingNode* mover = with_moving ? nullptr : ring.token_mover();
  if (mover == nullptr) return;
  auto other = mover->move.other.begin();
  for (Ring::Position& position : positions_)
    if (&ring.node(position.node) == mover) position.token = *other++;
  std::ranges::sort(positions_, {}, &Ring::Position::token);
}

void Walk::replicas_from(Token token, std::vector<NodeIndex>& found) const {
  std::vector<Wanted> wanted = wanted_;
  NodeSet taken, racks;
  const size_t start =
      static_cast<size_t>(std::ranges::lower_bound(positions_, token, {}, &Ring::Position::token) - positions_.begin());
  size_t left = 0;
  for (const Wanted& center : wanted) left += center.nodes;
  for (size_t i = 0; i < positions_.size() && left > 0; ++i) {
    const NodeIndex node = positions_[(start + i) % positions_.size()].node;
    const Place place = places_[node.raw];
    Wanted& center = wanted[place.center];
    if (center.nodes == 0 || taken[node.raw]) continue;
    if (racks[place.rack]) {
      if (center.rack_repeats == 0) continue;
      --center.rack_repeats;
    }
    taken.set(node.raw);
    racks.set(place.rack);
    --center.nodes;
    --left;
    found.push_back(node);
  }
}

uint32_t number_of(const std::string& text) {
  uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

bool serves_reads(const RingNode& node) {
  return !node.tokens.empty() && node.state != RingNode::State::joining && node.state != RingNode::State::left;
}

ReplicationFactors factors_in(const Ring& ring, const ReplicationMap& replication) {
  return ReplicationFactors::of(follows_nodes(replication) ? following_replication(serving_nodes(ring)) : replication);
}

}  // namespace

size_t serving_nodes(const Ring& ring) {
  return static_cast<size_t>(std::ranges::count_if(ring.nodes(), serves_reads));
}

bool allows_filling(const Ring& ring) {
  return std::ranges::all_of(
      ring.nodes(), [](const RingNode& node) { return !node.is_moving() || node.state == RingNode::State::leaving; });
}

ReplicationFactors ReplicationFactors::of(const std::map<std::string, std::string>& replication) {
  ReplicationFactors factors;
  const auto strategy = replication.find("class");
  factors.by_data_center = strategy != replication.end() && strategy->second.ends_with("NetworkTopologyStrategy");
  for (const auto& [key, value] : replication) {
    if (key == "class") continue;
    const uint32_t factor = number_of(value);
    factors.total += factor;
    if (factors.by_data_center && factor > 0) factors.of_center[key] = factor;
  }
  return factors;
}

uint32_t ReplicationFactors::in(const std::string& data_center) const {
  if (!by_data_center) return total;
  const auto found = of_center.find(data_center);
  return found == of_center.end() ? 0 : found->second;
}

Placement::Placement(RingRef ring, std::map<std::string, std::string> replication)
    : ring_(std::move(ring)),
      replication_(std::move(replication)),
      factors_(factors_in(*ring_, serving_replication(replication_))),
      has_former_owners_(is_filling(replication_)) {
  if (has_former_owners_ && allows_filling(*ring_)) future_factors_ = factors_in(*ring_, replication_);
  const auto moving = std::ranges::find_if(ring_->nodes(), &RingNode::is_moving);
  const bool changes = moving != ring_->nodes().end();
  const bool answers = changes && moving->state != RingNode::State::joining && moving->state != RingNode::State::left;
  const ReplicationFactors most = ReplicationFactors::of(stable_replication(replication_));
  const Walk now(*ring_, most, answers);
  const Walk then = future_factors_ ? Walk(*ring_, *future_factors_, answers) : Walk(*ring_, most, !answers);
  const bool keeps_place = changes && moving->state == RingNode::State::replacing;
  const NodeIndex mover{static_cast<uint16_t>(moving - ring_->nodes().begin())};
  if (changes && moving->state == RingNode::State::leaving && !future_factors_ &&
      follows_nodes(serving_replication(replication_)) && serving_nodes(*ring_) <= kFollowingFactorMax)
    without_heir_ = mover;
  std::vector<NodeIndex> owners, later;
  const auto add = [&](Token last) {
    owners.clear();
    later.clear();
    now.replicas_from(last, owners);
    if (keeps_place && std::erase(owners, mover) > 0) later.push_back(mover);
    if ((changes && !keeps_place) || future_factors_) then.replicas_from(last, later);
    std::erase_if(later, [&owners](NodeIndex node) { return std::ranges::find(owners, node) != owners.end(); });
    MUST(changes || future_factors_ || later.empty());
    MUST(owners.size() + later.size() <= ring_->nodes().size());
    ranges_.push_back({last, static_cast<uint32_t>(members_.size()), static_cast<uint16_t>(owners.size()),
                       static_cast<uint16_t>(later.size())});
    members_.insert(members_.end(), owners.begin(), owners.end());
    members_.insert(members_.end(), later.begin(), later.end());
  };
  std::vector<Token> ends;
  for (const Ring::Position& position : ring_->positions()) ends.push_back(position.token);
  for (const Token token : changes ? std::span(moving->move.other) : std::span<const Token>())
    if (const auto at = std::ranges::lower_bound(ends, token); at == ends.end() || *at != token) ends.insert(at, token);
  for (const Token end : ends) add(end);
  constexpr Token kHighest{INT64_MAX};
  if (ranges_.empty() || ranges_.back().last != kHighest) add(kHighest);
}

ReplicaNodes Placement::replicas_of(const Range& range) const {
  const std::span<const NodeIndex> members(members_);
  return {members.subspan(range.first_member, range.owners),
          members.subspan(range.first_member + range.owners, range.joining)};
}

ReplicaNodes Placement::replicas_of(Token token) const {
  return replicas_of(*std::ranges::lower_bound(ranges_, token, {}, &Range::last));
}

void RingView::set(RingRef ring) {
  ring_ = std::move(ring);
  placements_.clear();
}

PlacementRef RingView::placement(const std::map<std::string, std::string>& replication) {
  for (const PlacementRef& made : placements_)
    if (made->replication() == replication) return made;
  if (placements_.size() >= kPlacementsKept) placements_.clear();
  return placements_.emplace_back(std::make_shared<const Placement>(ring_, replication));
}

}  // namespace ringlet
