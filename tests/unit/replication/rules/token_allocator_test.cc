// How even the load is while a ring grows, node by node.
#include "core/replication/rules/token_allocator.h"

#include <algorithm>
#include <set>

#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

// A ring to which `count` nodes were added one by one, in racks that take turns.
class GrowingRing {
 public:
  GrowingRing(int racks, uint64_t seed) : racks_(racks), seed_(seed) {}
  void grow_to(int count) {
    for (int i = static_cast<int>(nodes_.size()); i < count; ++i) {
      RingNode node = ring_node(i, "dc1", "r" + std::to_string(i % racks_), {});
      node.tokens = allocate_tokens(*ring_of(nodes_), node, 3, kTokensPerNode, ++seed_);
      nodes_.push_back(node);
    }
  }
  RingRef ring() const { return ring_of(nodes_); }
  // The largest distance of a node's load from its fair part, as a part of that.
  double worst_deviation() const {
    const double fair = std::min(1.0, 3.0 / static_cast<double>(nodes_.size()));
    double worst = 0;
    for (const double held : effective_ownership(Placement(ring(), by_center({{"dc1", "3"}}))))
      worst = std::max(worst, std::abs(held - fair) / fair);
    return worst;
  }

 private:
  const int racks_;
  uint64_t seed_;
  std::vector<RingNode> nodes_;
};

}  // namespace

TEST_SUITE("token_allocator") {
  TEST_CASE("three racks with three copies are even within five percent at 3, 6 and 9 nodes") {
    for (const uint64_t seed : {1, 20}) {
      GrowingRing ring(3, seed);
      for (const int count : {3, 6, 9}) {
        ring.grow_to(count);
        CAPTURE(seed);
        CAPTURE(count);
        CHECK_LT(ring.worst_deviation(), 0.05);
      }
    }
  }

  TEST_CASE("one rack is even within a tenth at every size") {
    GrowingRing ring(1, 10);
    for (int count = 1; count <= 7; ++count) {
      ring.grow_to(count);
      CAPTURE(count);
      CHECK_LT(ring.worst_deviation(), 0.1);
    }
  }

  TEST_CASE("the same ring and seed give the same tokens, and none that another node has") {
    GrowingRing grown(3, 9);
    grown.grow_to(4);
    const RingRef ring = grown.ring();
    const RingNode next = ring_node(9, "dc1", "r1", {});
    const std::vector<Token> tokens = allocate_tokens(*ring, next, 3, 8, 1);
    CHECK(tokens == allocate_tokens(*ring, next, 3, 8, 1));
    std::set<Token> all(tokens.begin(), tokens.end());
    for (const Ring::Position& position : ring->positions()) all.insert(position.token);
    CHECK_EQ(all.size(), 4 * kTokensPerNode + 8);
  }

  TEST_CASE("a node holds the ranges that end at its tokens, and all of them where there are copies enough") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {0, 10}), ring_node(2, "dc1", "r1", {5, 20})});
    using Spans = std::vector<std::pair<Token, Token>>;
    const NodeId first = ring->nodes()[0].id;
    CHECK((held_by(Placement(ring, simple(1)), first) ==
           Spans{{Token{INT64_MIN}, Token{0}}, {Token{6}, Token{10}}, {Token{21}, Token{INT64_MAX}}}));
    CHECK((held_by(Placement(ring, simple(2)), first) == Spans{{Token{INT64_MIN}, Token{INT64_MAX}}}));
  }
}
