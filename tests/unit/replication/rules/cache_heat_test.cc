// When a node counts as cold, and how many of its reads it then serves.
#include "core/replication/rules/cache_heat.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_SUITE("cache_heat") {
  TEST_CASE("a node is cold after its first disk reads, and warm once they have become rare") {
    const Instant start{};
    HeatMeter meter(start);
    meter.sample(start + millis(10), 40, 20);
    CHECK_EQ(served_permille(meter.heat(), 0), kPermille);
    meter.sample(start + millis(20), 200, 100);
    CHECK_LT(served_permille(meter.heat(), 0), 10);
    meter.sample(start + seconds(3), 5000, 110);
    CHECK_EQ(served_permille(meter.heat(), 0), kPermille);
  }

  TEST_CASE("a node that reads its disk a few times a second is not cold") {
    const Instant start{};
    HeatMeter meter(start);
    meter.sample(start + seconds(60), 300, 300);
    CHECK((meter.heat() == CacheHeat{}));
  }

  TEST_CASE("a node is not spared if the others miss about as often, or long after its start") {
    CHECK_EQ(served_permille({.miss_permille = 300, .is_warming = true}, 200), kPermille);
    CHECK_EQ(served_permille({.miss_permille = 398, .is_warming = true}, 98), 250);
    const Instant start{};
    HeatMeter meter(start);
    meter.sample(start + HeatMeter::kWarmUpMax, 0, 0);
    meter.sample(start + HeatMeter::kWarmUpMax + millis(10), 100, 100);
    CHECK_EQ(meter.heat().miss_permille, kPermille);
    CHECK_EQ(served_permille(meter.heat(), 0), kPermille);
  }
}

}  // namespace ringlet
