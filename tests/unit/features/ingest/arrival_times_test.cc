// The times that the nodes of a ring give to readings while all their clocks are behind the data.
#include "core/features/ingest/arrival_times.h"

#include <doctest/doctest.h>

#include <set>

namespace ringlet::ingest {

TEST_CASE("nodes that count from the same data never give two readings one time, even without news of each other") {
  std::set<int64_t> exact, in_milliseconds;
  for (int64_t node = 0; node < 3; ++node) {
    ArrivalTimes times;
    for (int64_t i = 0; i < 2000; ++i) {
      const int64_t arrival = times.next(Timestamp{5'000'000 + i}, true, {node, 3});
      exact.insert(arrival);
      in_milliseconds.insert(times.in_free_millisecond(7, arrival));
    }
  }
  CHECK_EQ(exact.size(), 6000);
  CHECK_EQ(in_milliseconds.size(), 6000);
}

TEST_CASE("a reading follows the newest write that its node has learned of") {
  ArrivalTimes busy, quiet;
  const int64_t first = busy.next(Timestamp{9'000'000}, true, {0, 2});
  CHECK_GT(quiet.next(Timestamp{5'000'000}, true, {1, 2, busy.newest()}), first);
}

}  // namespace ringlet::ingest
