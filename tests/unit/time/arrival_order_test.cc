// The order of writes that are raised above a timestamp from the future.
#include "core/time/arrival_order.h"

#include <doctest/doctest.h>

#include <random>
#include <vector>

namespace ringlet {

TEST_CASE("whichever replicas answer first, a raised write passes no later write and is forgotten afterwards") {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937 rng(seed);
    ArrivalOrder order;
    std::vector<std::unique_ptr<ArrivalOrder::Write>> writes;
    for (int step = 0; step < 40; ++step) {
      if (writes.empty() || rng() % 2 == 0) writes.push_back(std::make_unique<ArrivalOrder::Write>(order, Token{1}));
      if (rng() % 4 == 0) writes[rng() % writes.size()]->needs(Timestamp{static_cast<int64_t>(rng() % 50)});
      if (rng() % 4 == 0) writes[rng() % writes.size()]->decide();
      if (rng() % 8 == 0) writes.erase(writes.begin() + static_cast<ptrdiff_t>(rng() % writes.size()));
    }
    writes.push_back(std::make_unique<ArrivalOrder::Write>(order, Token{1}));
    writes.back()->needs(Timestamp{30});
    CHECK(writes.back()->decide() >= Timestamp{30});
    for (size_t i = 1; i < writes.size(); ++i)
      CHECK((writes[i - 1]->decide() == kNoTimestamp || writes[i - 1]->decide() < writes[i]->decide()));
    CHECK(ArrivalOrder::Write(order, Token{2}).decide() == kNoTimestamp);
    writes.clear();
    CHECK(ArrivalOrder::Write(order, Token{1}).decide() == kNoTimestamp);
  }
}

}  // namespace ringlet
