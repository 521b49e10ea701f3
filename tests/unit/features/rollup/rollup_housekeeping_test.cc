// Which deletions correct a window, when a job has paused, and the list of the windows that were left.
#include "core/features/rollup/rollup_housekeeping.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_CASE("a deleted row is a correction only behind an older reading of its series") {
  const Removals row{.row = 50};
  CHECK_FALSE(reason_to_leave(row, {.oldest = 10}));
  CHECK_FALSE(reason_to_leave(row, {.oldest = 60, .has_earlier = true}));
  CHECK_FALSE(reason_to_leave(row, {.has_earlier = true}));
  CHECK(reason_to_leave(row, {.oldest = 60}) == LeftReason::housekeeping);
  CHECK(reason_to_leave(row, {}) == LeftReason::housekeeping);
}

TEST_CASE("a deleted range is a correction only behind an older reading of its window") {
  const Removals range{.range = 50};
  CHECK_FALSE(reason_to_leave(range, {.oldest = 49}));
  CHECK(reason_to_leave(range, {.oldest = 70, .has_earlier = true}) == LeftReason::period);
  CHECK(reason_to_leave(range, {.has_earlier = true}) == LeftReason::period);
  CHECK(reason_to_leave(range, {.oldest = 40, .was_left = LeftReason::housekeeping}) == LeftReason::readings_gone);
  CHECK(reason_to_leave({.row = 10, .range = 50}, {.oldest = 40}) == LeftReason::housekeeping);
}

TEST_CASE("a slow job that deletes backward gets a longer pause than single corrections") {
  constexpr int64_t kSecond = 1'000'000, kHourMs = 3'600'000;
  DeletionRun forward, backward;
  for (int64_t step = 1; step <= 3; ++step) {
    forward.note(step, step * 25 * kSecond);
    backward.note(-step, step * 25 * kSecond);
  }
  CHECK_EQ(forward.ends_at(kHourMs), 105 * kSecond);
  CHECK_EQ(forward.ends_at(1000), 76 * kSecond);
  CHECK_EQ(backward.ends_at(kHourMs), 150 * kSecond);
  CHECK_FALSE(backward.is_current(3600 * kSecond));
}

TEST_CASE("left windows are joined into spans, split by a recomputation, and limited") {
  LeftWindows left;
  for (const int64_t at : {0, 20, 10, 50}) left.add({{"a"}, LeftReason::period, at, at}, 10);
  CHECK_EQ(left.spans.size(), 2);
  left.remove({"a"}, 10, 10, 10);
  for (const int64_t at : {0, 10, 20, 30, 50}) CHECK_EQ(left.find({"a"}, at).has_value(), at != 10 && at != 30);
  CHECK_FALSE(left.find({"b"}, 0));
  for (int series = 0; series < 1000; ++series)
    left.add({{std::to_string(series)}, LeftReason::housekeeping, -90, -50}, 10);
  CHECK_EQ(left.spans.size(), 4);
  CHECK(left.find({"7"}, -60) == LeftReason::housekeeping);
  CHECK(left.find({"a"}, 50) == LeftReason::period);
}

TEST_CASE("the list of left windows keeps its bytes, and one that is cut short is rejected") {
  const LeftWindowsByTarget all = {{Uuid{{1}}, {{{{"a"}, LeftReason::partition, -1, 3}}}}};
  const Bytes stored = encode_left_windows(all);
  CHECK_EQ(to_hex(stored),
           "0101"
           "01000000000000000000000000000000"
           "01010161020106");
  CHECK(decode_left_windows(stored).value() == all);
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_left_windows(stored.substr(0, n)).has_value());
}

}  // namespace ringlet
