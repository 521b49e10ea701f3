// When the rows of an uplink's ranges count as lost, and how the ranges stay few.
#include "core/features/uplink/backlog/backfill.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

WriteRange range_between(int64_t first, int64_t last, uint64_t rows = 10) {
  return {.rows = {rows, Timestamp{first}, Timestamp{last}}};
}

}  // namespace

TEST_SUITE("uplink ranges") {
  TEST_CASE("rows below the horizon are counted once, and their range is still sent") {
    BackfillLedger ledger;
    ledger.add(range_between(1, 5));
    ledger.add(range_between(6, 9));
    const BackfillLedger::Facts facts{.table = TableId{}, .horizon = Timestamp{2}};
    CHECK_EQ(ledger.review(facts).removed.rows, 10);
    CHECK_EQ(ledger.review(facts).removed.rows, 0);
    CHECK(ledger.waiting() == RowSpan{10, Timestamp{1}, Timestamp{9}});
  }

  TEST_CASE("an eviction also casts doubt on queued rows that become a range later") {
    BackfillLedger ledger;
    ledger.review({.table = TableId{}, .has_lost_rows = true, .queued = range_between(1, 5).rows});
    ledger.add(range_between(1, 5));
    ledger.add(range_between(6, 9, 7));
    CHECK_EQ(ledger.review({.table = TableId{}}).removed.rows, 10);
  }

  TEST_CASE("merging keeps the number of ranges within its limit, and loses no row and no timestamp") {
    BackfillLedger ledger;
    for (int64_t i = 0; i < 1000; ++i) ledger.add(range_between(2 * i, (2 * i) + 1));
    CHECK_EQ(ledger.stored().all.size(), kBackfillRangesMax);
    CHECK(ledger.waiting() == RowSpan{10'000, Timestamp{0}, Timestamp{1999}});
    const uint64_t lost = ledger.review({.table = TableId{}, .horizon = Timestamp{1000}}).removed.rows;
    CHECK_GE(lost, 5000);
    CHECK_LE(lost, 5200);
  }

  TEST_CASE("merging does not age a range while others of one age can be merged") {
    BackfillLedger ledger;
    for (int64_t i = 0; i < static_cast<int64_t>(kBackfillRangesMax) - 1; ++i) ledger.add(range_between(i, i, 100));
    ledger.pass_time(500);
    ledger.add(range_between(1000, 1000, 1));
    ledger.add(range_between(2000, 2000, 1));
    ledger.pass_time(200);
    ledger.review({.table = TableId{}, .keep_seconds = 600});
    CHECK_EQ(ledger.waiting().rows, 2);
  }

  TEST_CASE("a withheld row waits for the whole age limit, although it has joined an older range") {
    BackfillLedger ledger;
    ledger.set_missing_columns({"a"});
    ledger.withhold(range_between(1, 1));
    ledger.pass_time(59);
    ledger.withhold(range_between(2, 2));
    ledger.pass_time(600);
    CHECK_EQ(ledger.review({.table = TableId{}, .keep_seconds = 600}).aged.rows, 0);
    ledger.pass_time(2);
    CHECK_EQ(ledger.review({.table = TableId{}, .keep_seconds = 600}).aged.rows, 20);
  }

  TEST_CASE("a range in the future is also sent for the present, to which its timestamps may be lowered") {
    constexpr int64_t kSecond = 1'000'000;
    BackfillLedger ledger;
    ledger.add(range_between(9000 * kSecond, 9001 * kSecond));
    ledger.review({.table = TableId{}, .now = Seconds{0}});
    CHECK_EQ(ledger.waiting().first, Timestamp{9000 * kSecond});
    for (const int64_t now : {1000, 1010})
      ledger.review({.table = TableId{}, .now = Seconds{now}, .is_clock_trusted = true});
    CHECK(ledger.waiting() == RowSpan{10, Timestamp{940 * kSecond}, Timestamp{9001 * kSecond}});
    CHECK_EQ(ledger.stored().all.size(), 2);
  }

  TEST_CASE("a range that comes during a scan waits for the next one") {
    BackfillLedger ledger;
    ledger.add(range_between(1, 5));
    ledger.begin_scan();
    ledger.add(range_between(2, 3, 7));
    ledger.end_scan();
    CHECK(ledger.has_work());
    CHECK_EQ(ledger.waiting().rows, 7);
  }

  TEST_CASE("withheld rows are due as soon as the target has one of the missing columns") {
    BackfillLedger ledger;
    ledger.set_missing_columns({"a"});
    ledger.withhold(range_between(1, 1));
    ledger.set_missing_columns({"b", "a"});
    CHECK_FALSE(ledger.has_work());
    ledger.set_missing_columns({"b"});
    CHECK(ledger.has_work());
  }
}

}  // namespace ringlet
