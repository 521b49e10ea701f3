// The bytes of check-ins, and the pure decisions about epochs, the ring's time and a witness's place.
#include "core/membership/check_in.h"

#include <doctest/doctest.h>

#include "core/membership/ring_split.h"
#include "core/replication/rules/current_copies.h"
#include "core/replication/rules/restart_plan.h"
#include "core/time/majority_time.h"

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

TEST_CASE("a check-in's status follows the fields of earlier releases") {
  CheckIn message;
  const Bytes without = encode_check_in(message);
  message.status = {.own = {Timestamp{1}, {2, 3, 4, 5}},
                    .seen = {Timestamp{6}, {}},
                    .catalog = {{raft::LogIndex{7}, raft::Term{8}}, SchemaVersion{9}, 10},
                    .log_end = {raft::LogIndex{11}, raft::Term{12}},
                    .has_compared = true,
                    .is_other_side = true,
                    .rejected_recovery = Uuid{{13}}};
  const Bytes bytes = encode_check_in(message);
  CHECK_EQ(to_hex(bytes.substr(4)), to_hex(without.substr(4)) +
                                        "19"
                                        "0202030405"
                                        "0c00000000"
                                        "0708090000000a"
                                        "0b0c"
                                        "0d000000000000000000000000000000");
  CHECK(decode_check_in(bytes).value() == message);
}

TEST_CASE("the record of a split ring keeps its bytes, and one that is cut within an ID is rejected") {
  const RingSplit split{1, true, {Uuid{{2}}}, Uuid{{3}}};
  const Bytes bytes = encode_ring_split(split);
  CHECK_EQ(to_hex(bytes),
           "010103"
           "03000000000000000000000000000000"
           "02000000000000000000000000000000");
  CHECK(decode_ring_split(bytes).value() == split);
  for (const size_t size : {0, 2, 3, 10, 30}) CHECK_FALSE(decode_ring_split(bytes.substr(0, size)));
}

TEST_CASE("a catalog's history keeps its bytes, and contradicts another outcome of an index that it has") {
  const auto at = [](uint64_t index, uint64_t term, uint64_t version, uint32_t command = 0) {
    return CatalogPosition{{raft::LogIndex{index}, raft::Term{term}}, SchemaVersion{version}, command};
  };
  Bytes stored;
  REQUIRE(
      from_hex("01"
               "05020300000009"
               "06020300000009",
               stored));
  CatalogHistory history = CatalogHistory::decode(stored).value();
  CHECK_EQ(history.encode(), stored);
  for (const auto& same : {at(5, 2, 3, 9), at(6, 2, 3), at(4, 1, 1), at(7, 9, 9)})
    CHECK_FALSE(history.contradicts(same));
  for (const auto& other : {at(5, 3, 3, 9), at(5, 2, 4), at(6, 2, 3, 8)}) CHECK(history.contradicts(other));
  history.move_to(at(5, 2, 3).applied, SchemaVersion{3});
  CHECK(history.newest() == at(5, 2, 3, 9));
  CHECK_FALSE(CatalogHistory::decode(stored.substr(0, 5)));
}

TEST_CASE("the catalog's history keeps what an absent member may need, within its limit") {
  const auto at = [](uint64_t index, uint64_t term) {
    return CatalogPosition{{raft::LogIndex{index}, raft::Term{term}}, SchemaVersion{index}};
  };
  constexpr uint64_t kNewest = CatalogHistory::kPositionsMax + 1000;
  CatalogHistory history;
  for (uint64_t index = 1; index <= kNewest; ++index) history.move_to(at(index, 1).applied, SchemaVersion{index});
  history = CatalogHistory::decode(history.encode()).value();
  for (const uint64_t index : {uint64_t{1}, uint64_t{16'000}, kNewest - 255, kNewest})
    CHECK(history.contradicts(at(index, 2)));
  CHECK_FALSE(history.contradicts(at(kNewest - 256, 2)));
  history.forget_before(raft::LogIndex{500});
  CHECK_FALSE(history.contradicts(at(499, 2)));
  CHECK(history.contradicts(at(500, 2)));
  history.forget_before(raft::LogIndex{kNewest});
  CHECK_FALSE(history.contradicts(at(500, 2)));
  CHECK(history.contradicts(at(kNewest - 255, 2)));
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
