#include "core/features/health/card_life.h"

#include <doctest/doctest.h>

#include "core/env/clock.h"

namespace ringlet {
namespace {

constexpr uint64_t kGiB = uint64_t{1} << 30;

FlashDays days_of(size_t count, uint64_t bytes_a_day) {
  FlashDays days;
  WrittenBytes written;
  written[WriteCause::log] = bytes_a_day;
  for (size_t day = 0; day < count; ++day)
    days.add(written, Timestamp{static_cast<int64_t>(20000 + day) * 86'400'000'000});
  return days;
}

TEST_SUITE("card life") {
  TEST_CASE("a card lasts as many days as its cheap cells bear at the pace of whole days") {
    const FlashCard card{.bytes = 8 * kGiB};
    CHECK_EQ(card_seconds_left(card, 0, days_of(5, 2 * kGiB)), 8 * 300 / 2 * 86400.0);
    CHECK_EQ(card_seconds_left(card, 8 * 299 * kGiB, days_of(5, 2 * kGiB)), 4 * 86400.0);
    CHECK_EQ(card_seconds_left(card, 9000 * kGiB, days_of(5, 2 * kGiB)), 0.0);
  }
  TEST_CASE("a chip that says how much of its life is used is believed, whatever this node wrote") {
    const FlashCard chip{.bytes = 8 * kGiB, .used_percent = 90};
    CHECK_EQ(card_seconds_left(chip, 9000 * kGiB, days_of(5, 2 * kGiB)), 8 * 300 / 10 / 2 * 86400.0);
  }
  TEST_CASE("nothing is foretold from a pace that nobody knows yet") {
    CHECK_FALSE(card_seconds_left({.bytes = 8 * kGiB}, 0, days_of(3, kGiB)).has_value());
    CHECK_FALSE(card_seconds_left({.bytes = 8 * kGiB}, 0, days_of(9, 0)).has_value());
  }
}

}  // namespace
}  // namespace ringlet
