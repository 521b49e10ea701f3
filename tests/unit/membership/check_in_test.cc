// The bytes of check-ins, and the pure decisions about epochs, the ring's time and a witness's place.
#include "core/membership/check_in.h"

#include <doctest/doctest.h>

#include "core/ring/current_copies.h"
#include "core/ring/majority_time.h"
#include "core/ring/restart_plan.h"

namespace ringlet {
namespace {

RingRef pair_with_witness(RingNode::Copy second) {
  return Ring::make(RingVersion{1}, {{.id = Uuid{{1}}, .address = "a", .tokens = {Token{1}}},
                                     {.id = Uuid{{2}}, .address = "b", .tokens = {Token{2}}, .copy = second},
                                     {.id = Uuid{{3}}, .address = "w", .state = RingNode::State::witness}})
      .value();
}

}  // namespace

TEST_CASE("a check-in has these bytes, and a damaged one is rejected") {
  const CheckIn message{CheckIn::Kind::reply,
                        Standing::lost,
                        9,
                        "a:1",
                        "",
                        RingVersion{5},
                        SchemaVersion{6},
                        Timestamp{7},
                        true,
                        {{Uuid{{1}}}, {Uuid{{2}}}, {}, SchemaVersion{4}}};
  const Bytes bytes = encode_check_in(message);
  CHECK_EQ(to_hex(bytes.substr(4)),
           "7e0204000000000000000903613a310005060e010101000000000000000000000000000000010200000000000000000000000000000"
           "00004");
  CHECK(decode_check_in(bytes).value() == message);
  for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_check_in(bytes.substr(0, size)));
}

TEST_CASE("a witness and a lagging copy are stored in the state byte of their nodes") {
  for (const auto& [copy, node, hex] : {std::tuple{RingNode::Copy::stale, 1, "11"},
                                        {RingNode::Copy::catching_up, 1, "21"},
                                        {RingNode::Copy::current, 2, "07"}}) {
    Bytes bytes;
    ByteWriter out(bytes);
    encode_node(pair_with_witness(copy)->nodes()[node], out);
    CHECK_EQ(to_hex(bytes.substr(16, 1)), hex);
    ByteReader in(bytes);
    CHECK(decode_node(in).value().copy == copy);
  }
}

TEST_CASE("a ring with a witness takes replacements of the same kind, and no further node") {
  const RingRef ring = pair_with_witness(RingNode::Copy::stale);
  CHECK_FALSE(check_place_for(*ring, true, {}));
  CHECK_FALSE(check_place_for(*ring, false, {}));
  CHECK(check_place_for(*ring, false, Uuid{{2}}));
  CHECK_FALSE(check_place_for(*ring, true, Uuid{{2}}));
  CHECK(check_place_for(*ring, true, Uuid{{3}}));
  CHECK(check_place_for(*ring, false, Uuid{{1}}).error().detail.contains("--accept-data-loss"));
}

TEST_CASE("a data node beside a witness restarts without an outage only while its partner is current") {
  const RingRef ring = pair_with_witness(RingNode::Copy::current);
  const ReplicationByKeyspace keyspaces{{"k", {{"class", "SimpleStrategy"}, {"replication_factor", "2"}}}};
  std::vector<NodeCondition> nodes(3, {.up = true});
  CHECK(outages_without(NodeIndex{0}, ring, nodes, keyspaces, {}).empty());
  nodes[1].is_current = false;
  CHECK_EQ(outages_without(NodeIndex{0}, ring, nodes, keyspaces, {}).size(), 1);
}

TEST_CASE(
    "only trusted clocks of a majority set the ring's time, and it lasts until the clocks in reach contradict it") {
  constexpr Timestamp kRight{1'000'000'000'000}, kWrong{9'000'000'000'000};
  const auto time = [](NodeClock own, const std::vector<NodeClock>& peers, std::optional<Timestamp> held = {}) {
    return majority_time(own, peers, 3, held).value_or(Timestamp{0}).raw;
  };
  CHECK_EQ(time({kWrong, true}, {{kRight, true}, {kRight, true}}), kRight.raw);
  CHECK_EQ(time({kRight, true}, {{kWrong, false}, {kWrong, false}}), 0);
  CHECK_EQ(time({kWrong, false}, {{kRight, true}}), 0);
  CHECK_EQ(time({kWrong, true}, {{kRight, true}}, kRight), kRight.raw);
  CHECK_EQ(time({kWrong, false}, {}, kRight), kRight.raw);
  CHECK_EQ(time({kRight, true}, {{kWrong, false}}, kWrong), 0);
}

}  // namespace ringlet
