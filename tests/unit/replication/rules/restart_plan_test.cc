// The order of a rolling restart, what each stop would make unavailable, and when the next node may follow.
#include "core/replication/rules/restart_plan.h"

#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

using Kind = Outage::Kind;
using Outages = std::vector<Outage>;
using Voters = std::optional<std::set<NodeId>>;

NodeId id_of(int number) { return ring_node(number, "", "", {}).id; }
NodeIndex at(int number) { return NodeIndex{static_cast<uint16_t>(number - 1)}; }

// Nodes 1 to n with one token each, in this order around the ring.
RingRef ring_in(const std::vector<std::string>& data_centers) {
  std::vector<RingNode> nodes;
  for (const std::string& data_center : data_centers) {
    const int number = static_cast<int>(nodes.size()) + 1;
    nodes.push_back(ring_node(number, data_center, "r", {int64_t{number} * 100}));
  }
  return ring_of(std::move(nodes));
}
RingRef ring_with(size_t nodes) { return ring_in(std::vector<std::string>(nodes, "dc")); }

std::vector<NodeCondition> all_up(const RingRef& ring) {
  NodeCondition up;
  up.up = true;
  return {ring->nodes().size(), up};
}

Voters voters(const std::vector<int>& numbers) {
  std::set<NodeId> ids;
  for (const int number : numbers) ids.insert(id_of(number));
  return ids;
}

}  // namespace

TEST_CASE(
    "a rolling restart goes by data centre, rack and address, with the contact node last, or first if it cannot "
    "relay") {
  const RingRef ring =
      ring_of({ring_node(10, "east", "a", {1}), ring_node(2, "west", "a", {2}), ring_node(3, "east", "b", {3}),
               ring_node(9, "east", "a", {4}), ring_node(5, "east", "a", {5})});
  CHECK(numbers(restart_order(*ring, NodeIndex{4}, true)) == std::vector{3, 0, 2, 1, 4});
  CHECK(numbers(restart_order(*ring, NodeIndex{1}, false)) == std::vector{1, 4, 3, 0, 2});
}

TEST_CASE("a rolling restart of three nodes is an outage only for keyspaces with fewer than three replicas") {
  const RingRef ring = ring_with(3);
  const ReplicationByKeyspace keyspaces{{"one", simple(1)}, {"three", simple(3)}, {"two", by_center({{"dc", "2"}})}};
  for (int node = 1; node <= 3; ++node)
    CHECK(outages_without(at(node), ring, all_up(ring), keyspaces, voters({1, 2, 3})) ==
          Outages{{Kind::no_replica, "one"}, {Kind::quorum, "two"}});
}

TEST_CASE("a rolling restart of two nodes interrupts schema changes at the voter, or at both if the voter is unknown") {
  const RingRef ring = ring_with(2);
  CHECK(outages_without(at(1), ring, all_up(ring), {}, voters({1})) == Outages{{Kind::raft, ""}});
  CHECK(outages_without(at(2), ring, all_up(ring), {}, voters({1})).empty());
  CHECK(outages_without(at(2), ring, all_up(ring), {}, std::nullopt) == Outages{{Kind::raft, ""}});
}

TEST_CASE("a rolling restart of a lone node makes everything unavailable, whatever the replication factor") {
  const RingRef ring = ring_with(1);
  CHECK(outages_without(at(1), ring, all_up(ring), {{"k", simple(3)}}, voters({1})) ==
        Outages{{Kind::no_replica, "k"}, {Kind::raft, ""}});
}

TEST_CASE("a rolling restart counts a node that is down, closed or full only against the ranges that it shares") {
  const RingRef ring = ring_with(7);
  for (bool NodeCondition::* const flag : {&NodeCondition::up, &NodeCondition::serving, &NodeCondition::takes_writes}) {
    std::vector<NodeCondition> nodes = all_up(ring);
    nodes[0].*flag = false;
    const auto outages = [&](int node) {
      return outages_without(at(node), ring, nodes, {{"k", simple(3)}}, std::nullopt);
    };
    for (const int sharing : {2, 3, 6, 7}) CHECK(outages(sharing) == Outages{{Kind::quorum, "k"}});
    for (const int apart : {4, 5}) CHECK(outages(apart).empty());
  }
}

TEST_CASE("a rolling restart counts only voters towards Raft's majority") {
  const RingRef ring = ring_with(4);
  std::vector<NodeCondition> nodes = all_up(ring);
  nodes[3].up = false;
  CHECK(outages_without(at(1), ring, nodes, {}, voters({1, 2, 3})).empty());
  CHECK(outages_without(at(1), ring, nodes, {}, voters({1, 2, 4})) == Outages{{Kind::raft, ""}});
  CHECK(outages_without(at(1), ring, nodes, {}, std::nullopt) == Outages{{Kind::raft, ""}});
}

TEST_CASE("a rolling restart protects LOCAL_QUORUM in each data centre") {
  const RingRef ring = ring_in({"east", "east", "east", "west", "west"});
  const ReplicationByKeyspace keyspaces{{"both", by_center({{"east", "3"}, {"west", "2"}})},
                                        {"near", by_center({{"east", "3"}})}};
  CHECK(outages_without(at(1), ring, all_up(ring), keyspaces, std::nullopt).empty());
  CHECK(outages_without(at(4), ring, all_up(ring), keyspaces, std::nullopt) == Outages{{Kind::local_quorum, "both"}});
}

TEST_CASE("a rolling restart stops no node that is down or would lose data, and none while the topology changes") {
  const RingRef ring = ring_with(3);
  std::vector<NodeCondition> nodes = all_up(ring);
  nodes[0].up = false;
  nodes[1].problems["lost_files"] = "Files were deleted.";
  nodes[2].problems["damaged_files"] = "A file cannot be read.";
  CHECK(check_can_stop(at(1), *ring, nodes).error().detail.contains("10.0.0.1 is down"));
  CHECK(check_can_stop(at(2), *ring, nodes).error().detail.contains("would lose data"));
  CHECK(check_can_stop(at(3), *ring, nodes));
  nodes[1].moving = true;
  CHECK(check_can_stop(at(3), *ring, nodes).error().detail.contains("10.0.0.2 is joining or leaving"));
}

TEST_CASE("a rolling restart recognises a restart by the best evidence that both observations have") {
  const auto seen = [](std::optional<std::string> run, std::optional<int64_t> started_s, int64_t up_since_ms) {
    NodeCondition node;
    node.up = true;
    node.run = std::move(run);
    node.started_s = started_s;
    node.up_since_ms = up_since_ms;
    return node;
  };
  CHECK(has_restarted(seen("a", 5, 0), seen("b", 5, 0)));
  CHECK_FALSE(has_restarted(seen("a", 5, 0), seen("a", 5, 9)));  // the network was down, not the node
  CHECK(has_restarted(seen({}, 5, 0), seen({}, 6, 0)));
  CHECK_FALSE(has_restarted(seen({}, 5, 0), seen({}, 5, 9)));
  CHECK(has_restarted(seen({}, {}, 0), seen("b", 6, 0)));  // upgraded
  CHECK(has_restarted(seen("a", 5, 0), seen({}, {}, 0)));  // taken back
  CHECK(has_restarted(seen({}, {}, 0), seen({}, {}, 9)));
  CHECK_FALSE(has_restarted(seen({}, {}, 0), seen({}, {}, 0)));
  CHECK_FALSE(has_restarted(seen("a", 5, 0), NodeCondition{}));
}

TEST_CASE("a rolling restart waits for what got worse, and not for what was bad before") {
  const RingRef ring = ring_with(4);
  std::vector<NodeCondition> before = all_up(ring);
  before[3].up = false;
  before[0].unreachable = {id_of(4)};
  before[1].problems["damaged_files"] = "A file cannot be read.";
  const auto after = [&](const auto& change) {
    std::vector<NodeCondition> now = before;
    change(now[1]);
    return find_regression(*ring, before, now).value_or("");
  };
  CHECK(after([](NodeCondition&) {}).empty());
  CHECK(after([](NodeCondition& node) { node.up = false; }) == "node 10.0.0.2 does not respond");
  CHECK(after([](NodeCondition& node) { node.serving = false; }).contains("does not accept CQL"));
  CHECK(after([](NodeCondition& node) { node.takes_writes = false; }).contains("does not accept writes"));
  CHECK(after([](NodeCondition& node) { node.problems["log_holes"] = "Holes."; }).contains("unhealthy (Holes.)"));
  CHECK(after([](NodeCondition& node) { node.unreachable = {id_of(3)}; }) ==
        "node 10.0.0.2 cannot reach node 10.0.0.3");
}

TEST_CASE("a rolling restart waits for the hints of the restarted node, unless it cannot accept them") {
  const RingRef ring = ring_with(3);
  std::vector<NodeCondition> nodes = all_up(ring);
  nodes[2].hints_for = {id_of(1)};
  CHECK(find_hint_holder(at(1), *ring, nodes) == at(3));
  CHECK_FALSE(find_hint_holder(at(2), *ring, nodes));
  nodes[0].takes_writes = false;
  CHECK_FALSE(find_hint_holder(at(1), *ring, nodes));
}
