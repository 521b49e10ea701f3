// The frozen bytes of roll-ups' cursors and records in metadata.db, and of their definitions.
#include "core/features/rollup/rollup_plan.h"

#include <doctest/doctest.h>

#include "core/features/rollup/rollup_record.h"

namespace ringlet {

TEST_CASE("how far roll-ups have read is read again, and nothing that is cut short") {
  const std::map<TableId, RollupCursors> cursors = {{Uuid{{1}}, {Uuid{{2}}, {{3, 4}}}}};
  const Bytes stored = encode_rollup_cursors(cursors);
  CHECK_EQ(to_hex(stored),
           "0101"
           "01000000000000000000000000000000"
           "02000000000000000000000000000000"
           "010608");
  CHECK(decode_rollup_cursors(stored).value() == cursors);
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_rollup_cursors(stored.substr(0, n)).has_value());
}

TEST_CASE("a roll-up's record keeps its bytes, and one that is cut short is rejected") {
  RollupRecords records = {{Uuid{{1}}, {.incomplete_windows = 2, .counted = {3}, .waited_seconds = 4, .columns = {5}}}};
  const std::string fields =
      "01"
      "01000000000000000000000000000000"
      "0204"
      "010000000000000005"
      "0100000003";
  Bytes version_1;
  REQUIRE(from_hex("01" + fields, version_1));
  CHECK(decode_rollup_records(version_1).value() == records);
  records.begin()->second.accounted = {{3, 4}};
  Bytes version_2;
  REQUIRE(from_hex("02" + fields + "010608", version_2));
  CHECK(decode_rollup_records(version_2).value() == records);
  records.begin()->second.accounted_at = Timestamp{5};
  const Bytes stored = encode_rollup_records(records);
  CHECK_EQ(to_hex(stored), "03" + fields + "0106080a");
  CHECK(decode_rollup_records(stored).value() == records);
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_rollup_records(stored.substr(0, n)).has_value());
}

TEST_CASE("a roll-up's definition begins with the fields that earlier releases read and write") {
  const std::vector<std::pair<RollupDefinition, std::string>> golden = {
      {{60}, "3c"},
      {{60, 1}, "3c01"},
      {{60, 1000, ColumnScope::all, 0b10001}, "3c83e80111"},
      {{1, 1, ColumnScope::chosen, 0b10}, "01010202"}};
  for (const auto& [definition, hex] : golden) {
    const Bytes stored = encode_rollup_definition(definition);
    CHECK_EQ(to_hex(stored), hex);
    CHECK(decode_rollup_definition(stored) == definition);
  }
}

}  // namespace ringlet
