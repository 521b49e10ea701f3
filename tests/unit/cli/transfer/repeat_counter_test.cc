// Counting repeated hashes in memory and through a temporary file.
#include "cli/transfer/repeat_counter.h"

#include <doctest/doctest.h>

namespace ringlet::cli {

TEST_SUITE("repeat_counter") {
  TEST_CASE("the count is exact however many runs the hashes fill") {
    for (const size_t run_hashes : {7u, 100u, 999u, 1000u, 5000u}) {
      RepeatCounter counter(run_hashes);
      for (uint64_t i = 0; i < 1000; ++i) counter.add(i % 701 * 0x9E3779B97F4A7C15u);
      CHECK_EQ(counter.finish().value(), 299);
    }
    CHECK_EQ(RepeatCounter().finish().value(), 0);
  }
}

}  // namespace ringlet::cli
