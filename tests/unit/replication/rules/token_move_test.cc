// Token moves: their bytes, the placement while one runs, and the steps of a rebalance.
#include <algorithm>

#include "core/replication/rules/ring_plan.h"
#include "core/replication/rules/token_allocator.h"
#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

RingRef ring_with_move(TokenMove::Phase phase) {
  RingNode mover = ring_node(1, "d", "r", {10});
  mover.move = {phase, {Token{25}}};
  return ring_of({mover, ring_node(2, "d", "r", {20}), ring_node(3, "d", "r", {30})});
}

// Returns the imbalance in the end.
double rebalanced(std::vector<RingNode> nodes, const std::map<std::string, std::string>& replication) {
  for (int moves = 0; const auto next = next_token_move(Placement(ring_of(nodes), replication)); ++moves) {
    REQUIRE_LT(moves, 40);
    RingNode& node = *std::ranges::find(nodes, next->id, &RingNode::id) = *next;
    const Placement during(ring_of(nodes), replication);
    CHECK(std::ranges::all_of(during.ranges(), [](const Placement::Range& range) { return range.joining <= 1; }));
    node.tokens = std::exchange(node.move, {}).other;
  }
  return imbalance(Placement(ring_of(nodes), replication));
}

// The tokens of release 0.1.0: each node cut its share from the others, with no search. A factor above the ring's size has that effect.
std::vector<RingNode> old_ring(int size, int centers = 1) {
  std::vector<RingNode> nodes;
  for (int i = 0; i < size; ++i) {
    RingNode node = ring_node(i, "d" + std::to_string(i % centers), "r", {});
    node.tokens = allocate_tokens(*ring_of(nodes), node, 99, kTokensPerNode, static_cast<uint64_t>(i));
    nodes.push_back(node);
  }
  return nodes;
}

}  // namespace

TEST_CASE("token move: its bytes are frozen, and a move onto another node's token is rejected") {
  const RingRef ring = ring_with_move(TokenMove::Phase::streaming);
  Bytes bytes;
  ByteWriter out(bytes);
  encode_node(ring->nodes().front(), out);
  CHECK_EQ(to_hex(bytes),
           "00000000000000000000000000000001410831302e302e302e319b58a3520164017201000000000000000a010000000000000019");
  ByteReader in(bytes);
  const RingNode node = decode_node(in).value();
  CHECK((node.state == RingNode::State::normal && node.move.phase == TokenMove::Phase::streaming &&
         node.move.other == std::vector{Token{25}}));
  CHECK_FALSE(Ring::make(RingVersion{1}, {node, ring_node(2, "d", "r", {25})}));
  bytes[16] = '\xc1';
  ByteReader unknown_phase(bytes);
  CHECK_FALSE(decode_node(unknown_phase));
}

TEST_CASE("token move: reads go by the present tokens, and writes also by the other ones") {
  const Placement placement(ring_with_move(TokenMove::Phase::streaming), simple(1));
  const auto nodes_at = [&](int64_t token) {
    const ReplicaNodes nodes = placement.replicas_of(Token{token});
    return std::vector{numbers(nodes.owners), numbers(nodes.joining)};
  };
  using Lists = std::vector<std::vector<int>>;
  CHECK((nodes_at(10) == Lists{{0}, {1}}));
  CHECK((nodes_at(11) == Lists{{1}, {}}));
  CHECK((nodes_at(25) == Lists{{2}, {0}}));
  CHECK((nodes_at(26) == Lists{{2}, {}}));
  CHECK((nodes_at(31) == Lists{{0}, {1}}));
}

TEST_CASE("token move: it ends after the switch, and before it if a node is down or nobody wants it") {
  const NodeSet all = NodeSet().set(), one_down = NodeSet(all).reset(2);
  const Placement streaming(ring_with_move(TokenMove::Phase::streaming), simple(1));
  const auto ends = [](const RebalanceStep& step) {
    return step.changed && !step.changed->moves_tokens() && step.changed->tokens == std::vector{Token{10}};
  };
  CHECK_FALSE(next_rebalance_step(streaming, true, all).changed);
  CHECK(ends(next_rebalance_step(streaming, true, one_down)));
  CHECK(ends(next_rebalance_step(streaming, false, all)));
  CHECK(ends(next_rebalance_step(Placement(ring_with_move(TokenMove::Phase::switched), simple(1)), true, all)));
}

TEST_CASE("token move: rings with old tokens become even at every size, and in each data centre") {
  for (int size = 4; size <= 9; ++size) {
    CAPTURE(size);
    CHECK_GT(imbalance(Placement(ring_of(old_ring(size)), simple(3))), kImbalanceTolerated);
    CHECK_LE(rebalanced(old_ring(size), simple(3)), kImbalanceTolerated);
  }
  std::vector<RingNode> two_centers = old_ring(9, 2);
  two_centers.push_back(ring_node(99, "d0", "r", {}, RingNode::State::joining));
  CHECK_LE(rebalanced(two_centers, by_center({{"d0", "3"}, {"d1", "3"}})), kImbalanceTolerated);
}

TEST_CASE("token move: a rebalance ends where racks of different sizes rule out even shares") {
  std::vector<RingNode> nodes = old_ring(4);
  nodes[0].rack = "a";
  nodes[1].rack = "b";
  CHECK_GT(rebalanced(nodes, by_center({{"d0", "3"}})), 0.3);
}
