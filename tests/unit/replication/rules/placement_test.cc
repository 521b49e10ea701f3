// Which nodes own a token: hand-made cases, and Cassandra's older algorithm as a model for the newer one.
#include "core/replication/rules/placement.h"

#include <algorithm>
#include <random>
#include <set>

#include "tests/unit/replication/ring_help.h"

using namespace ringlet;
using Nodes = std::vector<int>;

namespace {

Nodes owners(const Placement& placement, int64_t token) { return numbers(placement.replicas_of(Token{token}).owners); }
Nodes joining(const Placement& placement, int64_t token) {
  return numbers(placement.replicas_of(Token{token}).joining);
}

// As Cassandra 2 placed replicas: nodes in racks that were met already are put aside until each rack was met.
std::set<int> model(const Ring& ring, const std::string& center, size_t factor, Token token) {
  std::set<std::string> racks, met;
  size_t nodes = 0;
  for (const RingNode& node : ring.nodes()) {
    if (node.data_center != center) continue;
    racks.insert(node.rack);
    ++nodes;
  }
  const size_t wanted = std::min(nodes, factor);
  std::set<int> found;
  Nodes aside;
  const auto positions = ring.positions();
  const auto start = std::ranges::lower_bound(positions, token, {}, &Ring::Position::token) - positions.begin();
  for (size_t i = 0; i < positions.size() && found.size() < wanted; ++i) {
    const NodeIndex index = positions[(static_cast<size_t>(start) + i) % positions.size()].node;
    const RingNode& node = ring.node(index);
    if (node.data_center != center || found.contains(index.raw)) continue;
    if (met.size() < racks.size() && met.contains(node.rack)) {
      aside.push_back(index.raw);
      continue;
    }
    found.insert(index.raw);
    met.insert(node.rack);
    if (met.size() < racks.size()) continue;
    for (const int earlier : aside)
      if (found.size() < wanted) found.insert(earlier);
    aside.clear();
  }
  return found;
}

}  // namespace

TEST_SUITE("placement") {
  TEST_CASE("SimpleStrategy takes the next nodes around the ring, whatever their racks") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {-100, 300}), ring_node(2, "dc1", "r1", {0, 400}),
                                  ring_node(3, "dc2", "r1", {200})});
    const Placement two(ring, simple(2));
    CHECK_EQ(owners(two, -100), Nodes{0, 1});  // a node's token is the last one of its range
    CHECK_EQ(owners(two, -99), Nodes{1, 2});
    CHECK_EQ(owners(two, 201), Nodes{0, 1});
    CHECK_EQ(owners(two, 401), Nodes{0, 1});  // around the end
    CHECK_EQ(owners(two, INT64_MIN), Nodes{0, 1});
    CHECK_EQ(owners(two, INT64_MAX), Nodes{0, 1});
    CHECK_EQ(owners(Placement(ring, simple(5)), 100), Nodes{2, 0, 1});  // no node twice
    CHECK_EQ(owners(Placement(ring, simple(0)), 100), Nodes{});
  }

  TEST_CASE("NetworkTopologyStrategy takes a node of each rack before it takes a second one") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20}),
                                  ring_node(3, "dc1", "r2", {30}), ring_node(4, "dc1", "r3", {40})});
    CHECK_EQ(owners(Placement(ring, by_center({{"dc1", "3"}})), 5), Nodes{0, 2, 3});
    CHECK_EQ(owners(Placement(ring, by_center({{"dc1", "2"}})), 15), Nodes{1, 2});
    CHECK_EQ(owners(Placement(ring, by_center({{"dc1", "4"}})), 15), Nodes{1, 2, 3, 0});
  }

  TEST_CASE("with fewer racks than the factor, the first nodes met fill up") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20}),
                                  ring_node(3, "dc1", "r1", {30}), ring_node(4, "dc1", "r2", {40})});
    CHECK_EQ(owners(Placement(ring, by_center({{"dc1", "3"}})), 5), Nodes{0, 1, 3});
  }

  TEST_CASE("each data centre has its own factor, and one that is not named has no copy") {
    const RingRef ring =
        ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc2", "r1", {20}), ring_node(3, "dc1", "r1", {30}),
                 ring_node(4, "dc2", "r1", {40}), ring_node(5, "dc3", "r1", {50})});
    const Placement placement(ring, by_center({{"dc1", "2"}, {"dc2", "1"}}));
    CHECK_EQ(owners(placement, 5), Nodes{0, 1, 2});
    CHECK_EQ(owners(placement, 35), Nodes{3, 0, 2});
    CHECK_EQ(owners(Placement(ring, by_center({{"dc4", "2"}})), 5), Nodes{});
  }

  TEST_CASE("random rings place replicas where Cassandra does") {
    std::mt19937_64 dice(7);
    for (int round = 0; round < 300; ++round) {
      std::vector<RingNode> nodes;
      const int count = 1 + static_cast<int>(dice() % 12);
      for (int i = 0; i < count; ++i) {
        std::vector<int64_t> tokens;
        for (uint64_t n = 1 + dice() % 4; n > 0; --n) tokens.push_back(static_cast<int64_t>(dice()));
        nodes.push_back(ring_node(i, dice() % 3 == 0 ? "dc2" : "dc1", "r" + std::to_string(dice() % 4), tokens));
      }
      const RingRef ring = ring_of(nodes);
      const size_t first = 1 + dice() % 5, second = 1 + dice() % 3;
      const Placement placement(ring, by_center({{"dc1", std::to_string(first)}, {"dc2", std::to_string(second)}}));
      for (int i = 0; i < 20; ++i) {
        const Token token{static_cast<int64_t>(dice())};
        const Nodes found = owners(placement, token.raw);
        std::set<int> expected = model(*ring, "dc1", first, token);
        expected.merge(model(*ring, "dc2", second, token));
        CAPTURE(round);
        CHECK_EQ(std::set<int>(found.begin(), found.end()), expected);
        CHECK_EQ(found.size(), expected.size());
      }
    }
  }

  TEST_CASE("a node that joins gets the writes of what it will own, and no reads") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {30}),
                                  ring_node(3, "dc1", "r1", {20}, RingNode::State::joining)});
    const Placement placement(ring, simple(1));
    CHECK_EQ(owners(placement, 15), Nodes{1});
    CHECK_EQ(joining(placement, 15), Nodes{2});
    CHECK_EQ(owners(placement, 25), Nodes{1});
    CHECK_EQ(joining(placement, 25), Nodes{});
  }

  TEST_CASE("a node that replaces one gets all writes of its place, and no reads; nobody else gets more than before") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20}),
                                  ring_node(3, "dc1", "r1", {30}, RingNode::State::replacing)});
    const Placement placement(ring, simple(2));
    CHECK_EQ(owners(placement, 15), Nodes{1});
    CHECK_EQ(joining(placement, 15), Nodes{2});
    CHECK_EQ(owners(placement, 5), Nodes{0, 1});
    CHECK_EQ(joining(placement, 5), Nodes{});
    CHECK_EQ(owners(Placement(ring, simple(1)), 25), Nodes{});
  }

  TEST_CASE("a node that leaves is read until the end, while its heirs get the writes") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20}),
                                  ring_node(3, "dc1", "r1", {30}, RingNode::State::leaving)});
    const Placement placement(ring, simple(2));
    CHECK_EQ(owners(placement, 15), Nodes{1, 2});
    CHECK_EQ(joining(placement, 15), Nodes{0});
    CHECK_EQ(owners(placement, 5), Nodes{0, 1});
    CHECK_EQ(joining(placement, 5), Nodes{});
  }

  TEST_CASE("the ranges cover every token once, in order") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10, 700}), ring_node(2, "dc1", "r1", {30})});
    const Placement placement(ring, simple(1));
    std::vector<int64_t> ends;
    for (const Placement::Range& range : placement.ranges()) {
      ends.push_back(range.last.raw);
      CHECK_EQ(numbers(placement.replicas_of(range).owners), owners(placement, range.last.raw));
    }
    CHECK_EQ(ends, std::vector<int64_t>{10, 30, 700, INT64_MAX});
    CHECK_EQ(Placement(ring_of({}), simple(1)).ranges().size(), 1);
  }

  TEST_CASE("a ring takes no id and no token twice") {
    CHECK_EQ(Ring::make(RingVersion{1}, {ring_node(1, "a", "r", {1}), ring_node(1, "a", "r", {2})}).error().code,
             Errc::invalid);
    CHECK_EQ(Ring::make(RingVersion{1}, {ring_node(1, "a", "r", {1}), ring_node(2, "a", "r", {1})}).error().code,
             Errc::invalid);
  }

  TEST_CASE("a shard makes a table once for each kind of replication and version of the ring") {
    RingView view(ring_of({ring_node(1, "dc1", "r1", {10})}));
    const PlacementRef first = view.placement(simple(1));
    CHECK_EQ(view.placement(simple(1)), first);
    CHECK_NE(view.placement(simple(2)), first);
    view.set(ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20})}));
    CHECK_EQ(owners(*view.placement(simple(1)), 15), Nodes{1});
    CHECK_EQ(owners(*first, 15), Nodes{0});  // whoever holds the old one may go on
  }
}
