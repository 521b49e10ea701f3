#include "core/storage/compaction/flash_days.h"

#include <doctest/doctest.h>

using namespace ringlet;

namespace {

Timestamp day(int64_t number) { return Timestamp{(number * 86400 + 3600) * 1000000}; }
WrittenBytes flushed(uint64_t bytes) {
  WrittenBytes written;
  written[WriteCause::flush] = bytes;
  return written;
}

}  // namespace

TEST_SUITE("flash_days") {
  TEST_CASE("what is written counts for its day, and two weeks are kept") {
    FlashDays days;
    days.add(flushed(1), day(20000));
    days.add(flushed(2), day(20000));
    days.add(flushed(4), day(20003));
    REQUIRE_EQ(days.days().size(), 2);
    CHECK_EQ(days.days().front().written, flushed(3));
    days.add(flushed(8), day(20014));
    CHECK_EQ(days.days().front().number, 20003);
    for (int64_t number = 20015; number < 20100; ++number) days.add(flushed(1), day(number));
    CHECK_EQ(days.days().size(), FlashDays::kDaysKept);
  }

  TEST_CASE("a clock that was set back makes no day twice, and one that began in 1970 leaves nothing behind") {
    FlashDays days;
    days.add(flushed(1), day(0));
    days.add(flushed(2), day(20000));
    days.add(flushed(4), day(19000));
    days.add(flushed(8), Timestamp{-5});
    REQUIRE_EQ(days.days().size(), 1);
    CHECK_EQ(days.days().front().written, flushed(14));
  }

  TEST_CASE("the days survive their way through metadata.db, byte by byte, and nothing else is taken for them") {
    FlashDays days;
    days.add(flushed(3), day(100));
    days.add(flushed(5), day(101));
    const Bytes bytes = days.encode();
    CHECK_EQ(to_hex(bytes),
             "0102"
             "640003000000"
             "650005000000");
    const auto again = FlashDays::decode(bytes);
    REQUIRE(again);
    CHECK_EQ(*again, days);
    for (size_t n = 0; n < bytes.size(); ++n) CHECK_FALSE(FlashDays::decode(BytesView(bytes).substr(0, n)));
    CHECK_FALSE(FlashDays::decode(bytes + '\0'));
    Bytes twice = bytes;
    twice[8] = twice[2];
    CHECK_FALSE(FlashDays::decode(twice));
    CHECK_FALSE(FlashDays::decode(Bytes("\x01\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF", 10)));
  }
}
