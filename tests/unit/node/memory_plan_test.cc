#include "core/node/memory_plan.h"

#include <doctest/doctest.h>

#include "core/base/limits.h"

namespace ringlet {

TEST_SUITE("memory plan") {
  TEST_CASE("a host with more cores than its memory can feed gets as many shards as there is memory for") {
    CHECK_EQ(shards_within(256u << 20, 7), 7);
    CHECK_EQ(shards_within(256u << 20, 63), 13);
    CHECK_EQ(shards_within(64u << 20, 3), 2);
    for (size_t mib = 32; mib <= 2048; mib += 8) {
      const uint16_t shards = shards_within(mib << 20, 64);
      CHECK(plan_memory(mib << 20, shards));
      CHECK((shards == 64 || !plan_memory(mib << 20, shards + 1)));
    }
  }

  TEST_CASE("with any number of shards one request has twice the memory of the largest mutation") {
    for (const size_t mib : {64, 128, 256, 1024})
      for (uint16_t shards = 1; shards <= shards_within(mib << 20, 64); ++shards) {
        const MemoryPlan plan = *plan_memory(mib << 20, shards);
        CHECK_GE(std::max(plan.request_bytes, plan.large_request_bytes),
                 2 * std::min(kMutationBytesMax, (mib << 20) / 16));
      }
  }
}

}  // namespace ringlet
