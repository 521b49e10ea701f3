// BasicHistogram: numbers in buckets that are a quarter of a power of two wide: a quantile is told at most a quarter too high. Times are
// numbers of microseconds. Count is uint32_t where there are many histograms, uint64_t where every request of a node's life is in one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/env/clock.h"

namespace ringlet {

template <class Count>
class BasicHistogram {
 public:
  void add(uint64_t number, Count times = 1);  // one beyond 2^32 counts as that
  void add(Duration took, Count times = 1) {
    add(static_cast<uint64_t>(took.nanos > 0 ? took.nanos / 1000 : 0), times);
  }
  void merge(const BasicHistogram& other);
  // What came since `earlier`, which was a copy of this one; the greatest number is of both.
  BasicHistogram since(const BasicHistogram& earlier) const;
  uint64_t count() const { return count_; }
  uint64_t max() const { return max_; }
  uint64_t quantile(double quantile) const;    // 0 where there is nothing
  uint64_t count_below(unsigned power) const;  // less than 2^power

  double max_ms() const { return static_cast<double>(max_) / 1000; }
  double quantile_ms(double part) const { return static_cast<double>(quantile(part)) / 1000; }
  double seconds() const { return static_cast<double>(sum_) / 1e6; }  // all times together

 private:
  std::vector<Count> buckets_;  // up to the highest one in use, because each table has several histograms
  uint64_t count_ = 0, max_ = 0, sum_ = 0;
};
extern template class BasicHistogram<uint32_t>;
extern template class BasicHistogram<uint64_t>;

using LatencyHistogram = BasicHistogram<uint32_t>;
using SizeHistogram = BasicHistogram<uint32_t>;

}  // namespace ringlet
