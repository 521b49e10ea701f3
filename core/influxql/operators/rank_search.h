// Finds a median or a percentile in bounded memory, with several passes over the values if they do not fit. Pure.
//
// A pass that has too many values keeps a sample, which gives bounds around the wanted rank. The next pass keeps only the values between
// those bounds, and counts the others (Floyd and Rivest).
//
// Always holds
//   - the result is exact for the values of the last pass, even if earlier passes saw other values
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/influxql/operators/rows.h"
#include "core/influxql/plan.h"

namespace ringlet::influxql {

class RankSearch {
 public:
  // With `keeps_times`, a percentile gets the earliest time of its value.
  RankSearch(const Call& call, bool keeps_times, size_t bytes_max);

  void add(Values rows, size_t width);
  bool is_decided() const;  // by the values of this pass
  void begin_next_pass();   // REQUIRES: !is_decided()
  Point result();           // null if no value has that rank. REQUIRES: is_decided()
  size_t bytes() const { return sizeof(RankSearch) + (words_.capacity() + times_.capacity()) * sizeof(series::Word); }

 private:
  struct Bound {  // with the values that equal it
    std::optional<series::Word> word;
    uint64_t count = 0;
    Time earliest = INT64_MAX;
  };
  struct Indexes {  // in the sorted values. They differ for the median of an even number
    uint64_t first, last;
  };

  std::optional<Indexes> wanted() const;
  bool is_within_bounds(Indexes indexes) const;
  uint64_t first_between() const { return below_ + low_.count; }
  bool count_outside(Time time, series::Word word);
  bool is_sampled(unsigned halvings);
  void halve_sample();
  series::Sample at(uint64_t index);

  const Call& call_;
  const series::Kind kind_;
  const bool keeps_times_;
  const size_t words_max_;
  Bound low_, high_;
  uint64_t total_ = 0, below_ = 0, between_ = 0;
  std::vector<series::Word> words_;  // between the bounds: about one in 2^halvings_
  std::vector<Time> times_;          // of those, until the first halving
  unsigned halvings_ = 0;
  uint64_t sequence_ = 0;
};

}  // namespace ringlet::influxql
