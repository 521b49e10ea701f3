// What fragments of Cassandra's files are in CQL.
#include "core/formats/cassandra/statements.h"

#include <algorithm>
#include <random>

#include "core/data/keys.h"
#include "core/data/mutation.h"
#include "core/formats/cassandra/bound.h"
#include "tests/unit/formats/cassandra/golden_files.h"

using namespace ringlet;
using namespace ringlet::testing;

namespace {

std::string shown(const std::optional<Bytes>& value) {
  if (!value) return "null";
  if (value->size() == 8) return std::to_string(load_big<int64_t>(value->data()));
  if (value->size() == 4) return std::to_string(load_big<int32_t>(value->data()));
  const bool is_plain = std::ranges::all_of(*value, [](char c) { return c >= ' ' && c <= '~'; });
  return is_plain ? "'" + *value + "'" : "0x" + to_hex(*value);
}

// With the values in their places.
std::string shown(const cassandra::Statement& statement) {
  std::string text;
  size_t value = 0;
  for (const char c : statement.text) text += c == '?' ? shown(statement.values[value++]) : std::string(1, c);
  REQUIRE_EQ(value, statement.values.size());
  return text;
}

// Of one golden table whose key columns are these.
std::vector<std::string> statements_of(const std::string& folder, const std::vector<std::string>& keys,
                                       const std::vector<std::string>& clusterings, int64_t now) {
  MemoryDisk disk;
  const auto sstable = cassandra::open_sstable(disk, load_golden(folder, disk)).value();
  Table like;
  like.keyspace = "t";
  like.name = "x";
  for (const std::string& name : keys) like.partition_key.push_back({.name = name});
  for (const std::string& name : clusterings) like.clustering.push_back({.name = name});
  const TableRef table = cassandra::table_of({&sstable.header}, like).value();
  const auto stream = cassandra::stream_of(sstable, table).value();
  cassandra::Statements statements(table);
  std::vector<cassandra::Statement> made;
  for (Fragment fragment; stream->next(fragment).value() == Step::fragment;)
    REQUIRE(statements.add(fragment, Seconds{now}, made));
  std::vector<std::string> all;
  for (const cassandra::Statement& statement : made) all.push_back(shown(statement));
  return all;
}

TableRef table_of_three() {
  auto table = std::make_shared<Table>();
  table->keyspace = "t";
  table->name = "x";
  table->partition_key.push_back({.name = "p", .type = native_type(TypeKind::text)});
  for (const char* name : {"a", "b", "c"})
    table->clustering.push_back({.name = name, .type = native_type(TypeKind::tinyint), .descending = *name == 'b'});
  return table;
}

constexpr int kValues = 4;  // of each clustering column: 0 to 3

cassandra::Bound random_bound(std::mt19937_64& dice) {
  cassandra::Bound bound;
  for (size_t n = dice() % 4; n > 0; --n) bound.values.emplace_back(1, static_cast<char>(dice() % kValues));
  bound.after = dice() % 2 == 0;
  return bound;
}

// Does " AND a = ? AND b > ?" hold of this row?
bool matches(const cassandra::Statement& statement, const std::vector<Bytes>& row) {
  constexpr std::string_view kFirst = "p = ?";
  std::string_view where = std::string_view(statement.text).substr(statement.text.find(kFirst) + kFirst.size());
  bool holds = true;
  for (size_t value = 2; !where.empty(); ++value) {  // behind the timestamp and p
    where.remove_prefix(std::string_view(" AND ").size());
    const auto column = static_cast<size_t>(where[0] - 'a');
    const std::string_view condition = where.substr(2, where.find('?') - 3);
    where.remove_prefix(where.find('?') + 1);
    const int order = row[column].compare(*statement.values[value]);
    holds &= condition == "="    ? order == 0
             : condition == ">"  ? order > 0
             : condition == ">=" ? order >= 0
             : condition == "<"  ? order < 0
                                 : order <= 0;
  }
  return holds;
}

}  // namespace

TEST_SUITE("cassandra statements") {
  TEST_CASE("statics, collections, user types and every kind of deletion keep their timestamps") {
    const std::vector<std::string> expected = {
        "DELETE FROM t.x USING TIMESTAMP 1700000000000050 WHERE p = 'c' AND p2 = 3",
        "INSERT INTO t.x (p, p2, c1, c2, v) VALUES ('c', 3, 7, 'after', 70) USING TIMESTAMP 1700000000000051 AND TTL 0",
        "DELETE FROM t.x USING TIMESTAMP 1700000000000052 WHERE p = 1684365668 AND p2 = 4",
        "UPDATE t.x USING TIMESTAMP 1700000000000053 AND TTL 0 SET s1 = null WHERE p = 'b' AND p2 = 2",
        "INSERT INTO t.x (p, p2, c1, c2, v) VALUES ('b', 2, 0, '', 1) USING TIMESTAMP 1700000000000040 AND TTL 499945",
        "UPDATE t.x USING TIMESTAMP 1700000000000041 AND TTL 599946 SET w = 'x' WHERE p = 'b' AND p2 = 2 AND c1 = 0 "
        "AND "
        "c2 = ''",
        "UPDATE t.x USING TIMESTAMP 1700000000000000 AND TTL 0 SET s1 = 1937006964, s2 = "
        "0x00000003000000040000000100000004000000020000000400000003 WHERE p = 'a' AND p2 = 1",
        "DELETE FROM t.x USING TIMESTAMP 1700000000000034 WHERE p = 'a' AND p2 = 1 AND c1 < 30 AND c1 > 20",
        "DELETE FROM t.x USING TIMESTAMP 1700000000000033 WHERE p = 'a' AND p2 = 1 AND c1 <= 20 AND c1 > 10",
    };
    const auto all = statements_of("nb/mixedz", {"p", "p2"}, {"c1", "c2"}, 1797527000);
    REQUIRE(all.size() > expected.size());
    for (size_t i = 0; i < expected.size(); ++i) CHECK_EQ(all[i], expected[i]);
    const auto holds = [&all](const std::string& one) {
      CHECK_MESSAGE(std::ranges::find(all, one) != all.end(), "missing: " << one);
    };
    const std::string row = " WHERE p = 'a' AND p2 = 1 AND c1 = 2 AND c2 = 1668246636";  // 'coll'
    holds(
        "INSERT INTO t.x (p, p2, c1, c2, w) VALUES ('a', 1, 4, 'r4', 'w4') USING TIMESTAMP 1700000000000004 AND TTL "
        "0");
    holds(
        "UPDATE t.x USING TIMESTAMP 1700000000000030 AND TTL 0 SET v = null WHERE p = 'a' AND p2 = 1 AND c1 = 4 AND "
        "c2 = 'r4'");
    holds("DELETE FROM t.x USING TIMESTAMP 1700000000000031 WHERE p = 'a' AND p2 = 1 AND c1 = 3 AND c2 = 'r3'");
    holds("DELETE l, m, st, u FROM t.x USING TIMESTAMP 1700000000000009" + row);
    holds(
        "UPDATE t.x USING TIMESTAMP 1700000000000020 AND TTL 0 SET l[scylla_timeuuid_list_index("
        "0xa20f4440fa3b11f1b05aa5fcc16f7908)] = 'z'" +
        row);
    holds("DELETE FROM t.x USING TIMESTAMP 1700000000000032 WHERE p = 'a' AND p2 = 1 AND c1 = 1");
  }
  TEST_CASE("what has expired is deleted, and a marker that has is left out") {
    const auto all = statements_of("oa/edge", {"k"}, {"c"}, 1797528000);
    const auto expired = std::ranges::find_if(all, [](const std::string& s) { return s.contains("ttl2"); });
    CHECK_EQ(std::ranges::count_if(all, [](const std::string& s) { return s.contains("'ttl2'"); }), 0);
    CHECK(expired == all.end());
  }
  TEST_CASE("a range's statements delete its rows and no others, whatever its bounds and orders") {
    const TableRef table = table_of_three();
    std::mt19937_64 dice(3);
    Bytes prefix;
    append_partition_prefix(Token{1}, "key", prefix);
    for (int round = 0; round < 3000; ++round) {
      const Bytes from = cassandra::position_of(*table, random_bound(dice));
      const Bytes to = cassandra::position_of(*table, random_bound(dice));
      if (from >= to) continue;
      cassandra::Statements statements(table);
      std::vector<cassandra::Statement> made;
      const Deletion deletion{Timestamp{5}, Seconds{1}};
      REQUIRE(statements.add({.prefix = prefix}, Seconds{1}, made));
      REQUIRE(statements.add({.kind = Fragment::Kind::marker, .position = from, .after = deletion}, Seconds{1}, made));
      REQUIRE(statements.add({.kind = Fragment::Kind::marker, .position = to, .before = deletion}, Seconds{1}, made));
      for (int n = 0; n < kValues * kValues * kValues; ++n) {
        const std::vector<Bytes> row = {Bytes(1, static_cast<char>(n / 16)), Bytes(1, static_cast<char>(n / 4 % 4)),
                                        Bytes(1, static_cast<char>(n % 4))};
        const Bytes position = make_position(*table, {row[0], row[1], row[2]});
        const auto hits = std::ranges::count_if(made, [&](const auto& one) { return matches(one, row); });
        CAPTURE(made.front().text);
        REQUIRE_EQ(hits, from <= position && position < to ? 1 : 0);
      }
    }
  }
}
