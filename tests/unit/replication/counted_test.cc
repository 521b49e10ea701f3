#include "core/replication/counted.h"

#include <doctest/doctest.h>

#include "core/data/counter.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

const Uuid kCoordinator = uuid_from_bytes("coordinator.....");
const Uuid kReplica = uuid_from_bytes("replica.........");
const Uuid kOther = uuid_from_bytes("other...........");

Bytes row_of(BytesView shards, Timestamp at) {
  Bytes row;
  RowBuilder builder(row);
  CellView cell;
  cell.column = ColumnId{2};
  cell.kind = CellKind::counter;
  cell.at = at;
  cell.value = shards;
  builder.cell(cell);
  builder.finish();
  return row;
}

Mutation increment(int64_t by) {
  Mutation mutation;
  mutation.partition_key = "k";
  mutation.rows.push_back({"a", row_of(counter_add({}, kCoordinator, by, Timestamp{5}), Timestamp{5})});
  return mutation;
}

FragmentPage page_of(BytesView row) {
  Bytes prefix;
  append_partition_prefix(Token{1}, "k", prefix);
  FragmentPage page;
  page.add({.kind = Fragment::Kind::partition, .prefix = prefix});
  page.add({.kind = Fragment::Kind::row, .position = "a", .row = row});
  return page;
}

Bytes shards_in(const Mutation& mutation) {
  RowReader reader(mutation.rows.at(0).row);
  CellView cell;
  REQUIRE(reader.next(cell));
  CHECK_EQ(cell.at, Timestamp{9});
  return Bytes(cell.value);
}

}  // namespace

TEST_SUITE("counted") {
  TEST_CASE("an increment is added to what its replica has counted, and other replicas' counts stay") {
    Bytes before = counter_add({}, kReplica, 10, Timestamp{1});
    before = counter_add(before, kOther, 100, Timestamp{2});
    const Bytes after = shards_in(counted(increment(3), page_of(row_of(before, Timestamp{2})), kReplica, Timestamp{9}));
    CHECK_EQ(after, counter_add(before, kReplica, 3, Timestamp{9}));
    CHECK_EQ(counter_sum(after), 113);
  }

  TEST_CASE("the first increment of a row begins at nothing") {
    const Bytes after = shards_in(counted(increment(-4), {}, kReplica, Timestamp{9}));
    CHECK_EQ(after, counter_add({}, kReplica, -4, Timestamp{9}));
  }

  TEST_CASE("deletions alone are no increments") {
    CHECK(has_increments(increment(1)));
    Mutation deletion;
    deletion.partition_deletion = {Timestamp{1}, Seconds{1}};
    CHECK_FALSE(has_increments(deletion));
  }
}

}  // namespace ringlet
