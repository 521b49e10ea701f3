// Total: the sum of the latest values of several series. Pure.
//
// Always holds
//   - each series counts once, however often it reports
//   - the total is silent if any series is, and a warning says so. That series' last value still counts, which is right for a meter
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/features/overview/tile_read.h"

namespace ringlet::overview {

class Total {
 public:
  Total(std::string subject, std::string column, int64_t now_ms)
      : line_{std::move(subject), std::move(column)}, now_ms_(now_ms) {}

  void add(const Line& series);
  Line line() const;  // with the time and the pace of the oldest silent series, or else of the oldest
  std::vector<std::string> warnings() const;

 private:
  Line line_;
  int64_t now_ms_;
  size_t series_ = 0, silent_ = 0, missing_ = 0;
};

}  // namespace ringlet::overview
