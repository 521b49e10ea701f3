// The pure parts of an uplink in a ring: what nodes compare and say, how long they wait, and how their uplinks are merged.
#include <doctest/doctest.h>

#include "core/features/uplink/messages.h"
#include "core/features/uplink/row_change.h"
#include "core/features/uplink/service/migration.h"

namespace ringlet {
namespace {

UplinkSettings uplink_of_node(const std::string& host) {
  return {.name = "cloud", .to = {{host, 9042}}, .tables = {{"k", "t", {"k", "t", {}}}}};
}

}  // namespace

TEST_SUITE("uplink ring") {
  TEST_CASE("a change's hash is frozen, and covers its key, its content and its copy") {
    const RowChange change{.partition_key = "p", .position = "c", .row = "row"};
    const uint64_t hash = hash_of(change, {}, 0);
    CHECK_EQ(hash, 9864826969169075481ULL);
    CHECK_NE(hash, hash_of(change, {}, 1));
    CHECK_NE(hash, hash_of({.partition_key = "pc", .row = "row"}, {}, 0));
    CHECK_NE(hash, hash_of({.partition_key = "p", .position = "c", .row = "roW"}, {}, 0));
  }

  TEST_CASE("questions and answers have frozen bytes") {
    UplinkQuestion question{.uplink = 7, .table = "k.t", .receipts = {.hashes = {1, 2}, .is_deep = true}};
    question.receipts.bounds.add(Token{-1}, Timestamp{5});
    const Bytes asked = encode_uplink_question(question);
    CHECK_EQ(to_hex(asked), "af152f9e8201000000000000000007036b2e740101010a0a0200000000000000010000000000000002");
    CHECK(decode_uplink_question(asked).value() == question);
    const UplinkAnswer answer{true,
                              {true, false, millis(1), {2, Timestamp{3}, Timestamp{4}}, Timestamp{3}, 6},
                              {true, false, true},
                              {.waiting_rows = 9,
                               .oldest = Timestamp{1},
                               .losses = {1, Timestamp{1}, Timestamp{1}},
                               .trouble = "t",
                               .trouble_since = Timestamp{2}},
                              "x"};
    const Bytes answered = encode_uplink_answer(answer);
    CHECK_EQ(to_hex(answered), "40ead7d28201ff0383e80206080606030509000000000000000000000102020204010174000178");
    CHECK(decode_uplink_answer(answered).value() == answer);
    for (size_t n = 0; n < answered.size(); ++n)
      CHECK_FALSE(decode_uplink_answer(BytesView(answered).substr(0, n)).has_value());
    CHECK_FALSE(decode_uplink_question(answered).has_value());
  }

  TEST_CASE("a replica waits until the sender has worked past its write, in memory and in files") {
    const NodeId peer{{1}};
    const Instant arrived = Instant{} + seconds(100);
    const RowSpan rows{1, Timestamp{50}, Timestamp{50}};
    ReplicaTracker replicas({});
    CHECK_FALSE(replicas.has_passed(peer, rows, arrived));
    replicas.heard(peer, {}, arrived + millis(10), false);
    CHECK_FALSE(replicas.has_passed(peer, rows, arrived));  // the write may still be on its way there
    replicas.heard(peer, {.buffer_age = seconds(9)}, arrived + seconds(9), false);
    CHECK_FALSE(replicas.has_passed(peer, rows, arrived));
    replicas.heard(peer, {.spilled = {9, Timestamp{40}, Timestamp{60}}}, arrived + seconds(9), false);
    CHECK_FALSE(replicas.has_passed(peer, rows, arrived));
    replicas.heard(peer, {.spilled = {9, Timestamp{10}, Timestamp{20}}}, arrived + seconds(9), false);
    CHECK(replicas.has_passed(peer, rows, arrived));
  }

  TEST_CASE(
      "uplinks of two nodes become one with the larger limits if they have the same destination, and two otherwise") {
    UplinkSettings first = migrated_entry(uplink_of_node("a"), {}, {});
    CHECK(first == uplink_of_node("a"));
    first.id = 1;
    first.paused = true;
    UplinkSettings second = uplink_of_node("a");
    second.keep_seconds *= 2;
    const UplinkSettings merged = migrated_entry(second, {first}, {});
    CHECK_EQ(merged.id, 1);
    CHECK_EQ(merged.keep_seconds, second.keep_seconds);
    CHECK_FALSE(merged.paused);
    CHECK(migrated_entry(second, {merged}, {}) == merged);

    UplinkSettings other = migrated_entry(uplink_of_node("b"), {merged}, {});
    CHECK_EQ(other.name, "cloud-2");
    CHECK_EQ(other.id, 0);
    other.id = 2;
    CHECK(migrated_entry(uplink_of_node("b"), {merged, other}, {}) == other);
  }
}

}  // namespace ringlet
