// The ring's nodes as a part of the catalog.
#include "core/catalog/ring.h"

#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"
#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

Result<CatalogState> apply(const CatalogState& state, std::vector<CatalogChange> changes) {
  return ringlet::apply(state, {state.schema->version, std::move(changes)});
}

CatalogState ring_of_two() {
  const auto made =
      apply(CatalogState{}, {PutNode{ring_node(1, "dc1", "r1", {10, -20})}, PutNode{ring_node(2, "dc1", "r2", {30})}});
  REQUIRE(made);
  return *made;
}

}  // namespace

TEST_SUITE("ring") {
  TEST_CASE("nodes come, change and go by commands, and each change makes a newer ring") {
    const CatalogState two = ring_of_two();
    CHECK_EQ(two.ring->version(), RingVersion{1});
    CHECK_EQ(two.ring->nodes().size(), 2);
    CHECK_EQ(two.schema->version_uuid, Schema{}.version_uuid);  // drivers need not wait for it
    const auto table = apply(two, {PutKeyspace{"k", {{"class", "X"}}, true}});
    REQUIRE(table);
    CHECK_EQ(table->ring, two.ring);
    const auto one = apply(*table, {DropNode{ring_node(1, "", "", {}).id}});
    REQUIRE(one);
    CHECK_EQ(one->ring->version(), RingVersion{3});
    CHECK_EQ(one->ring->nodes()[0].rack, "r2");
    const auto alone = apply(*one, {DropNode{ring_node(2, "", "", {}).id}});
    REQUIRE(alone);
    CHECK_EQ(alone->ring, nullptr);
  }

  TEST_CASE("one node joins or leaves at a time, and no token belongs to two") {
    const CatalogState two = ring_of_two();
    const auto joining = apply(two, {PutNode{ring_node(3, "dc1", "r3", {50}, RingNode::State::joining)}});
    REQUIRE(joining);
    CHECK_FALSE(apply(*joining, {PutNode{ring_node(4, "dc1", "r4", {60}, RingNode::State::joining)}}));
    CHECK_FALSE(apply(*joining, {PutNode{ring_node(1, "dc1", "r1", {10, -20}, RingNode::State::leaving)}}));
    CHECK(apply(*joining, {PutNode{ring_node(3, "dc1", "r3", {50})}}));
    CHECK_FALSE(apply(two, {PutNode{ring_node(3, "dc1", "r3", {30})}}));
    CHECK_FALSE(apply(two, {DropNode{ring_node(3, "", "", {}).id}}));
  }

  TEST_CASE("the bytes of a ring are frozen, and cut short they are corrupt") {
    Bytes bytes;
    ByteWriter out(bytes);
    ring_of_two().ring->encode(out);
    CHECK_EQ(to_hex(bytes),
             "0102"
             "00000000000000000000000000000001"
             "01"
             "0831302e302e302e31"
             "9b58"
             "a352"
             "03646331"
             "027231"
             "02"
             "000000000000000a"
             "ffffffffffffffec"
             "00000000000000000000000000000002"
             "01"
             "0831302e302e302e32"
             "9b58"
             "a352"
             "03646331"
             "027232"
             "01"
             "000000000000001e");
    const auto again = Ring::decode(bytes);
    REQUIRE(again);
    Bytes second;
    ByteWriter second_out(second);
    (*again)->encode(second_out);
    CHECK_EQ(to_hex(second), to_hex(bytes));
    for (size_t cut = 0; cut < bytes.size(); ++cut) CHECK_FALSE(Ring::decode(bytes.substr(0, cut)));
  }
}
