#include "core/snapshot/ring_snapshots.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

SnapshotSummary snapshot(const std::string& name, int64_t at, uint64_t bytes) {
  return {.name = name, .taken_at = Timestamp{at}, .whole = true, .tables = {{"k", "t", {}, 1, bytes}}};
}

}  // namespace

TEST_SUITE("ring_snapshots") {
  TEST_CASE("a snapshot is whole where every node has it, and each node that lacks it is named") {
    using State = SnapshotOnNode::State;
    SnapshotSummary damaged{.name = "monday", .damage = "no manifest"};
    const SnapshotsByNode by_node = {{"a", std::vector{snapshot("monday", 20, 5), snapshot("all", 7, 1)}},
                                     {"b", std::vector{snapshot("monday", 10, 6), snapshot("all", 8, 1)}},
                                     {"c", std::vector{damaged, snapshot("all", 9, 1)}}};
    const auto found = snapshots_of_ring(by_node);
    REQUIRE_EQ(found.size(), 2);
    CHECK(found[0].all.whole);
    const SnapshotOfRing& monday = found[1];
    CHECK_EQ(monday.all.name, "monday");
    CHECK_FALSE(monday.all.whole);
    CHECK_EQ(monday.all.taken_at, Timestamp{10});
    CHECK_EQ(monday.all.tables.at(0).bytes, 11);
    CHECK_EQ(monday.all.damage, "");  // what the others have can be restored
    CHECK_EQ(monday.nodes[2].state, State::damaged);
    CHECK_EQ(monday.nodes[2].why, "no manifest");
  }

  TEST_CASE("nobody knows what a node has that does not answer") {
    const SnapshotsByNode by_node = {{"a", std::vector{snapshot("all", 7, 1)}}, {"b", fail(Errc::timeout, "away")}};
    const auto found = snapshots_of_ring(by_node);
    REQUIRE_EQ(found.size(), 1);
    CHECK_EQ(found[0].nodes[1].state, SnapshotOnNode::State::silent);
    CHECK_FALSE(found[0].all.whole);
  }
}

}  // namespace ringlet
