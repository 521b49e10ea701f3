#include "core/features/uplink/route.h"

#include <doctest/doctest.h>

#include <bit>
#include <functional>

#include "core/data/keys.h"
#include "core/data/logged_mutation.h"
#include "core/features/uplink/targets/cql_target.h"
#include "tests/unit/data/sample_table.h"

namespace ringlet {
namespace {

constexpr Seconds kNow{1000};
const UplinkRoute kRoute{"far", "Readings", {}};

template <class Number>
Bytes number(Number value) {
  Bytes bytes;
  ByteWriter(bytes).big(value);
  return bytes;
}

// ((site, sensor), at DESC): of site a, sensor 7, at 0.
Mutation write_to(const Table& table, const std::function<void(RowBuilder&)>& build) {
  Mutation mutation;
  const Bytes sensor = number(int32_t{7}), at = number(int64_t{0});
  mutation.table = table.id;
  mutation.partition_key = *make_partition_key(table, {"a", sensor});
  mutation.rows.push_back({make_position(table, {at}), {}});
  RowBuilder builder(mutation.rows[0].row);
  build(builder);
  builder.finish();
  return mutation;
}

CellView cell_of(uint32_t column, int64_t at, BytesView value, uint32_t ttl = 0, int64_t expires = 0) {
  CellView cell;
  cell.column = ColumnId{column};
  cell.at = Timestamp{at};
  cell.value = value;
  if (ttl > 0) {
    cell.kind = CellKind::expiring;
    cell.ttl = ttl;
    cell.local = Seconds{expires};
  }
  return cell;
}

std::vector<cassandra::Statement> told(RowMapper& mapper, const Mutation& mutation) {
  Bytes body;
  ByteWriter out(body);
  encode_mutation_body(mutation, out);
  std::vector<cassandra::Statement> statements;
  MutationChanges changes(body);
  if (mapper.takes_partition(changes.partition_key()))
    while (const auto change = changes.next()) REQUIRE(CqlEncoder().append(mapper.map(*change, {}), kNow, statements));
  return statements;
}

std::vector<std::string> told(const UplinkRoute& route, const Table& table, const Mutation& mutation) {
  auto mapper = RowMapper::make(std::make_shared<const Table>(table), route);
  REQUIRE(mapper.has_value());
  std::vector<std::string> texts;
  for (const cassandra::Statement& one : told(*mapper, mutation)) texts.push_back(to_text(one, mapper->target_table()));
  return texts;
}

}  // namespace

TEST_SUITE("uplink route") {
  TEST_CASE("a row keeps its timestamp and what is left of its time to live, under the other table's name") {
    const Table table = testing::keyed_readings_table();
    const Bytes value = number(std::bit_cast<uint64_t>(double{1.5}));
    const Mutation mutation = write_to(table, [&](RowBuilder& row) {
      row.liveness({Timestamp{42}, 60, Seconds{1030}, 0});
      row.cell(cell_of(5, 42, value, 60, 1030));
    });
    CHECK(told(kRoute, table, mutation) ==
          std::vector<std::string>{"INSERT INTO far.\"Readings\" (site, sensor, at, value) VALUES ('a', 7, "
                                   "'1970-01-01 00:00:00.000+0000', 1.5) USING TIMESTAMP 42 AND TTL 30"});
    auto mapper = RowMapper::make(std::make_shared<const Table>(table), kRoute);
    auto waited = told(*mapper, mutation);
    waited.at(0).renew(Seconds{1010});
    CHECK(to_text(waited[0], mapper->target_table()).ends_with("TTL 20"));
  }

  TEST_CASE("columns and partitions can stay at home") {
    Table table = testing::keyed_readings_table();
    table.regulars.push_back(Column{ColumnId{6}, "note", native_type(TypeKind::text), ColumnKind::regular, 0});
    const Bytes value = number(std::bit_cast<uint64_t>(double{2}));
    const Mutation mutation = write_to(table, [&](RowBuilder& row) {
      row.cell(cell_of(5, 7, value));
      row.cell(cell_of(6, 7, "x"));
    });
    CHECK(
        told({"far", "t", {"note"}}, table, mutation) ==
        std::vector<std::string>{"UPDATE far.t USING TIMESTAMP 7 AND TTL 0 SET note = 'x' WHERE site = 'a' AND sensor "
                                 "= 7 AND at = '1970-01-01 00:00:00.000+0000'"});
    CHECK(told({"far", "t", {}, "site = 'b'"}, table, mutation).empty());
  }

  TEST_CASE("what was written before a column was dropped stays unseen") {
    Table table = testing::keyed_readings_table();
    table.dropped.push_back({ColumnId{5}, "value", native_type(TypeKind::double_), ColumnKind::regular, Timestamp{8}});
    const Bytes value = number(std::bit_cast<uint64_t>(double{2}));
    for (const int64_t at : {8, 9}) {
      const Mutation mutation = write_to(table, [&](RowBuilder& row) { row.cell(cell_of(5, at, value)); });
      CHECK_EQ(told(kRoute, table, mutation).size(), at > 8 ? 1 : 0);
    }
  }

  TEST_CASE("what has expired still hides what was there before, and ends within a second") {
    const Table table = testing::keyed_readings_table();
    const Bytes value = number(std::bit_cast<uint64_t>(double{2}));
    const Mutation mutation = write_to(table, [&](RowBuilder& row) {
      row.liveness({Timestamp{9}, 10, Seconds{500}, 0});
      row.cell(cell_of(5, 9, value, 10, 500));
    });
    const auto statements = told(kRoute, table, mutation);
    REQUIRE_EQ(statements.size(), 1);
    CHECK(statements[0].starts_with("INSERT"));
    CHECK(statements[0].ends_with("2.0) USING TIMESTAMP 9 AND TTL 1"));
  }

  TEST_CASE("ranges of rows are deleted, and all of them without the static row") {
    const Table table = testing::keyed_readings_table();
    Mutation mutation = write_to(table, [](RowBuilder&) {});
    mutation.rows.clear();
    const Bytes at = number(int64_t{0});
    const Deletion deletion{Timestamp{9}, kNow};
    mutation.ranges = {{make_position(table, {at}), kPositionEnd, deletion}};
    const std::string from = "DELETE FROM far.\"Readings\" USING TIMESTAMP 9 WHERE site = 'a' AND sensor = 7 AND at ";
    CHECK(told(kRoute, table, mutation) == std::vector<std::string>{from + "<= '1970-01-01 00:00:00.000+0000'"});
    mutation.ranges = {{"", kPositionEnd, deletion}};
    CHECK(told(kRoute, table, mutation) == std::vector<std::string>{from + "< '1970-01-01 00:00:00.000+0000'",
                                                                    from + ">= '1970-01-01 00:00:00.000+0000'"});
  }

  TEST_CASE("a filter survives the renaming of its column") {
    Table table = testing::keyed_readings_table();
    table.partition_key.front().name = "plant";
    CHECK_FALSE(check_route(table, {"far", "t", {}, "site = 'a'"}).has_value());
    const Mutation mutation = write_to(table, [](RowBuilder& row) { row.liveness({Timestamp{42}}); });
    CHECK_EQ(told({"far", "t", {}, "site = 'a'", {"site", "sensor"}}, table, mutation).size(), 1);
    CHECK(told({"far", "t", {}, "site = 'b'", {"site", "sensor"}}, table, mutation).empty());
  }

  TEST_CASE("what would count twice, and what is not there, is refused") {
    Table table = testing::keyed_readings_table();
    CHECK(check_route(table, kRoute).has_value());
    CHECK_FALSE(check_route(table, {"far", "t", {"nothing"}}).has_value());
    CHECK_FALSE(check_route(table, {"far", "t", {}, "value = 1"}).has_value());
    table.is_counter = true;
    CHECK_FALSE(check_route(table, kRoute).has_value());
  }
}

}  // namespace ringlet
