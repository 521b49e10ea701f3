// The lengths of a chart's windows. tests/compat/console/planner.mjs runs the planner's statements on a node.
#include "core/series/statements.h"

#include <doctest/doctest.h>

namespace ringlet::series {
namespace {

TEST_SUITE("series") {
  TEST_CASE("a chart keeps the wanted window unless that makes too many, and a tile has the same automatic one") {
    constexpr int64_t kMinute = 60'000, kHour = 60 * kMinute, kDay = 24 * kHour;
    CHECK_EQ(chart_window_ms(kDay, kMinute, 1500), kMinute);
    CHECK_EQ(chart_window_ms(365 * kDay, kMinute, 1500), 6 * kHour);
    CHECK_EQ(chart_window_ms(kDay, 0, 1500), 10 * kMinute);
    CHECK_EQ(chart_window_ms(kDay, 0, 400), 10 * kMinute);
    CHECK_EQ(chart_window_ms(0, 0, 400), 1000);
    CHECK_EQ(round_window_ms(3650 * kDay, 600), 7 * kDay);
  }
}

}  // namespace
}  // namespace ringlet::series
