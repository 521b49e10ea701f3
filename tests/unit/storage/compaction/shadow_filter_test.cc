// What a rewrite on a full disk leaves of a row: readers see the same as before, whatever is merged with it later.
#include "core/storage/compaction/shadow_filter.h"

#include <doctest/doctest.h>

#include <array>

#include "core/data/reconcile.h"

namespace ringlet {
namespace {

constexpr Seconds kNow{1000};
constexpr ShadowRule kStripping{.strip_expired_at = kNow};

Bytes row_of(const CellView& cell) {
  Bytes row;
  RowBuilder builder(row);
  builder.cell(cell);
  builder.finish();
  return row;
}

CellView lasting(int64_t at, BytesView value) { return {.column = ColumnId{1}, .at = Timestamp{at}, .value = value}; }

CellView expiring(int64_t at, BytesView value, int64_t expiry) {
  CellView cell = lasting(at, value);
  cell.kind = CellKind::expiring;
  cell.ttl = 10;
  cell.local = Seconds{expiry};
  return cell;
}

Bytes shown(BytesView one, BytesView other, Seconds now) {
  Bytes merged;
  merge_rows(std::array{one, other}, merged);
  RowReader reader(merged);
  CellView cell;
  return reader.next(cell) && cell.live_at(now) ? Bytes(cell.value) : "null";
}

Bytes left_of(BytesView row, BytesView newer = {}, Deletion covering = {}) {
  Bytes left;
  remove_shadowed(row, newer, covering, kStripping, left);
  return left;
}

}  // namespace

TEST_SUITE("shadow_filter") {
  TEST_CASE("an expired cell loses its value and still wins and loses against the same writes") {
    const Bytes expired = row_of(expiring(5, "expired", 900)), left = left_of(expired);
    CHECK_FALSE(left.contains("expired"));
    for (const int64_t at : {4, 5, 6})
      for (const CellView& other : {lasting(at, "a"), expiring(at, "b", 800), expiring(at, "c", 2000)})
        CHECK_EQ(shown(left, row_of(other), kNow), shown(expired, row_of(other), kNow));
  }

  TEST_CASE("a removed value does not show as empty when the clock goes back") {
    CHECK_EQ(shown(left_of(row_of(expiring(5, "expired", 900))), row_of(lasting(4, "older")), Seconds{0}), "null");
  }

  TEST_CASE("only a later write or a deletion removes a cell") {
    const Bytes row = row_of(expiring(5, "kept", 2000));
    CHECK((left_of(row) == row));
    CHECK((left_of(row, row_of(lasting(5, "same time"))) == row));
    CHECK((left_of(row, {}, {Timestamp{4}, kNow}) == row));
    CHECK(left_of(row, row_of(lasting(6, "later"))).empty());
    CHECK(left_of(row, {}, {Timestamp{5}, kNow}).empty());
  }
}

}  // namespace ringlet
