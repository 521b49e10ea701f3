// Which token ranges the parts of a snapshot cover, on a ring of four nodes with a quarter each.
#include "core/snapshot/snapshot_gaps.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

NodeId quarter_node(char name) { return uuid_from_bytes(Bytes(16, name)); }

RingRef ring_of_quarters() {
  std::vector<RingNode> nodes;
  for (const char name : {'a', 'b', 'c', 'd'})
    nodes.push_back(
        {.id = quarter_node(name), .address = {name}, .tokens = {Token{((name - 'c') * (int64_t{1} << 62)) + 1}}});
  return Ring::make(RingVersion{1}, nodes).value();
}

std::vector<SnapshotSummary> parts_on(std::string_view nodes, std::string_view factors,
                                      const RingRef& ring = ring_of_quarters()) {
  Replications replications;
  for (const char factor : factors)
    replications["k"].push_back(
        {{"class", "org.apache.cassandra.locator.SimpleStrategy"}, {"replication_factor", std::string(1, factor)}});
  std::vector<SnapshotSummary> parts;
  for (const char name : nodes)
    parts.push_back({.tables = {{"k", "t"}}, .origin = encode_origin({quarter_node(name), ring, replications})});
  return parts;
}

}  // namespace

TEST_SUITE("snapshot gaps") {
  TEST_CASE("a range is missing when no replica has a part, and in doubt when a quorum has none") {
    CHECK(gaps_of(parts_on("abcd", "1"), {}).missing.empty());
    CHECK_EQ(gaps_of(parts_on("abc", "1"), {}).summary(), "about 25 % of the rows of k.t, which were only on d");
    CHECK(gaps_of(parts_on("abc", "1"), {"other"}).missing.empty());
    CHECK(gaps_of(parts_on("ac", "2"), {}).missing.empty());
    CHECK_EQ(gaps_of(parts_on("ab", "2"), {}).summary(), "about 25 % of the rows of k.t, which were only on c, d");
    CHECK(gaps_of(parts_on("abc", "3"), {}).doubts.empty());
    CHECK_EQ(gaps_of(parts_on("ab", "3"), {}).doubts.size(), 1);
  }

  TEST_CASE("replicas that were not repaired yet cover nothing, and nor do the backups of a node that was alone") {
    CHECK_EQ(gaps_of(parts_on("abc", "13"), {}).missing.size(), 1);
    CHECK(gaps_of(parts_on("a", "1", nullptr), {}).missing.empty());
    CHECK(gaps_of(parts_on("a", "1", nullptr), {}, ring_of_quarters()).summary().starts_with("about 75 %"));
  }

  TEST_CASE("a part of an earlier release may replace a table, with a warning") {
    const SnapshotGaps gaps = gaps_of(std::vector<SnapshotSummary>(1), {});
    CHECK_EQ(gaps.doubts.size(), 1);
    CHECK(check_may_replace("s", {.replace = true}, gaps));
  }

  TEST_CASE("a part that was taken with a gap lacks rows, unless the other parts make up for it") {
    for (const std::string_view nodes : {"abcd", "ac"}) {
      std::vector<SnapshotSummary> parts = parts_on(nodes, "2");
      SnapshotOrigin origin = decode_origin(parts.front().origin).value();
      origin.with_gaps.insert(parts.front().tables.front().id);
      parts.front().origin = encode_origin(origin);
      const SnapshotGaps gaps = gaps_of(parts, {});
      CHECK_EQ(!gaps.missing.empty() && gaps.summary().contains("of k.t that a node had lost to corruption"),
               nodes == "ac");
    }
  }

  TEST_CASE("a gap from before the ring was finalized forbids the same restores, in bytes that 0.4.0 reads") {
    for (const std::string_view nodes : {"abcd", "ac"}) {
      std::vector<SnapshotSummary> parts = parts_on(nodes, "2");
      SnapshotOrigin origin = decode_origin(parts.front().origin).value();
      origin.with_gaps.insert(parts.front().tables.front().id);
      parts.front().origin = encode_origin(origin);
      const SnapshotGaps finalized = gaps_of(parts, {});
      move_gaps_to_version_1(origin);
      parts.front().origin = encode_origin(origin);
      CHECK_EQ(parts.front().origin.substr(0, 17), "\x01" + Bytes(16, '\0'));
      CHECK_EQ(gaps_of(parts, {}).missing, finalized.missing);
      CHECK_EQ(check_may_replace("s", {.replace = true}, gaps_of(parts, {})).has_value(), nodes == "abcd");
    }
  }

  TEST_CASE("an origin has golden bytes") {
    SnapshotOrigin origin;
    origin.replications["k"].emplace_back()["a"] = "b";
    CHECK_EQ(to_hex(encode_origin(origin)), "01" + std::string(32, '0') + "0001016b010101610162");
    origin.with_gaps.emplace();
    CHECK_EQ(to_hex(encode_origin(origin)),
             "02" + std::string(32, '0') + "0001016b01010161016201" + std::string(32, '0'));
  }
}

}  // namespace ringlet
