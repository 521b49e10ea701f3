// Speculation: how long a read waits for the replicas that it has asked before it asks one more: a table's `speculative_retry`.
//
// Percentiles are learnt from what reads have taken: a slower answer moves an estimate up by a tenth, any other down by so little that the estimate
// rests where the percentile's share of answers is quicker. A table that names one between those of kPercentiles gets the next higher.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "core/env/clock.h"

namespace ringlet {

class Speculation {
 public:
  void answered_in(Duration took);
  std::optional<Duration> patience(std::string_view policy) const;  // nullopt: nobody else is asked

 private:
  static constexpr Duration kLeast = millis(1), kMost = millis(50);
  static constexpr std::array<int64_t, 5> kPercentiles{50, 75, 90, 95, 99};
  std::array<Duration, kPercentiles.size()> estimates_{kMost, kMost, kMost, kMost, kMost};
};

}  // namespace ringlet
