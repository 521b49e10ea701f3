// What the leader of a ring does for who comes in, step by step.
#include "core/replication/rules/ring_plan.h"

#include "core/replication/rules/token_allocator.h"

#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

using State = RingNode::State;
const NodeSet kAll = NodeSet().set();

NodeId id_of(int number) { return ring_node(number, "", "", {}).id; }
raft::Members members(std::vector<int> voters, std::vector<int> learners) {
  raft::Members all;
  for (const int voter : voters) all.voters.insert(id_of(voter));
  for (const int learner : learners) all.learners.insert(id_of(learner));
  return all;
}

// As the leader, the first node, would have it in the end.
raft::Members settled(const Ring& ring, raft::Members from) {
  for (int changes = 0; const auto next = next_members(ring, from, id_of(1), kAll); ++changes) {
    REQUIRE_LT(changes, 20);
    from = *next;
  }
  return from;
}

RingNode node(int number, State state = State::normal) {
  return ring_node(number, "dc1", "r1", {number * 1000}, state);
}
RingNode newcomer(int number) { return ring_node(number, "dc1", "r1", {}, State::joining); }

// What the next change makes of that node.
RingNode placed(const RingRef& ring, const NodeSet& answering = kAll) {
  const auto change = next_place(*ring, answering);
  REQUIRE(change);
  return std::get<PutNode>(*change).node;
}

}  // namespace

TEST_SUITE("ring_plan") {
  TEST_CASE("a newcomer gets tokens, then its place, one newcomer after the other") {
    const RingNode second = placed(ring_of({node(1), newcomer(2), newcomer(3)}));
    CHECK_EQ(second.id, id_of(2));
    CHECK_EQ(second.tokens.size(), kTokensPerNode);
    CHECK_EQ(second.state, State::joining);
    CHECK_FALSE(next_place(*ring_of({node(1), second, newcomer(3)}), kAll));  // it fetches its data
    const RingNode done = placed(ring_of({node(1), node(2, State::joined), newcomer(3)}));
    CHECK_EQ(done.state, State::normal);
    CHECK_EQ(placed(ring_of({node(1), done, newcomer(3)})).id, id_of(3));
  }

  TEST_CASE("a node that leaves while another is down never takes the majority with it") {
    for (const int leaving : {1, 2, 3})
      for (const int down : {2, 3}) {
        if (down == leaving) continue;
        const auto state = [leaving](int number) { return number == leaving ? State::leaving : State::normal; };
        const RingRef ring = ring_of({node(1, state(1)), node(2, state(2)), node(3, state(3))});
        NodeSet answering = kAll;
        answering.reset(ring->find(id_of(down))->raw);
        raft::Members now = members({1, 2, 3}, {});
        for (int changes = 0; const auto next = next_members(*ring, now, id_of(1), answering); ++changes) {
          REQUIRE_LT(changes, 20);
          now = *next;
          CHECK((now.voters.size() == 3 || !now.voters.contains(id_of(down))));
        }
        CHECK(now.voters == std::set{id_of(6 - leaving - down)});
      }
  }

  TEST_CASE("no write waits for a newcomer that does not answer any more") {
    NodeSet without_second = kAll;
    without_second.reset(1);
    CHECK_FALSE(next_place(*ring_of({node(1), newcomer(2)}), without_second));
    const RingNode away = placed(ring_of({node(1), node(2, State::joining)}), without_second);
    CHECK(away.tokens.empty());
    CHECK_EQ(away.state, State::joining);
  }

  TEST_CASE("a node that leaves is gone once others have its data, and not before") {
    CHECK_FALSE(next_place(*ring_of({node(1), node(2, State::leaving)}), kAll));
    const auto gone = next_place(*ring_of({node(1), node(2, State::left)}), kAll);
    REQUIRE(gone);
    CHECK_EQ(std::get<DropNode>(*gone).node, id_of(2));
  }

  TEST_CASE("who was let go before it had its place is dropped, whoever else is moving") {
    const auto gone =
        next_place(*ring_of({node(1), ring_node(2, "dc1", "r1", {}, State::left), node(3, State::joining)}), kAll);
    REQUIRE(gone);
    CHECK_EQ(std::get<DropNode>(*gone).node, id_of(2));
  }

  TEST_CASE("who replaces a node keeps its place and its vote, however often it stops") {
    NodeSet without_second = kAll;
    without_second.reset(1);
    CHECK_FALSE(next_place(*ring_of({node(1), node(2, State::replacing)}), without_second));
    CHECK_EQ(settled(*ring_of({node(1), node(2, State::replacing), node(3)}), members({1, 3}, {})),
             members({1, 2, 3}, {}));
  }

  TEST_CASE("an odd number of nodes that have their place vote, and all others learn") {
    CHECK_EQ(settled(*ring_of({node(1)}), members({1}, {})), members({1}, {}));
    CHECK_EQ(settled(*ring_of({node(1), newcomer(2)}), members({1}, {})), members({1}, {2}));
    CHECK_EQ(settled(*ring_of({node(1), node(2)}), members({1}, {2})), members({1}, {2}));
    CHECK_EQ(settled(*ring_of({node(1), node(2), node(3)}), members({1}, {2})), members({1, 2, 3}, {}));
    CHECK_EQ(settled(*ring_of({node(1), node(2)}), members({1, 2, 3}, {})), members({1}, {2}));
  }

  TEST_CASE("who leaves takes no vote along, the leader neither") {
    const auto two = ring_of({node(1, State::leaving), node(2)});
    const auto first = next_members(*two, members({1}, {2}), id_of(1), kAll);
    REQUIRE(first);
    CHECK_EQ(*first, members({1, 2}, {}));
    CHECK_EQ(settled(*two, members({1}, {2})), members({2}, {1}));
    CHECK_EQ(settled(*ring_of({node(1), node(2), node(3, State::dead)}), members({1, 2, 3}, {})), members({1}, {2, 3}));
  }
}
