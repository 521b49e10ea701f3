// Reported: the times of one series whose excursions are known, so that rows can be evaluated again without a second report. Pure.
//
// Always holds
//   - a span begins with an excursion's first row, and ends before the row that cleared it
//   - there are only a few spans. Beyond that the closest two are joined, and an excursion between them counts as reported
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/fields.h"

namespace ringlet::alerts {

inline constexpr int64_t kNoTime = INT64_MIN / 2;

class Reported {
 public:
  static Reported all_through(int64_t time_ms);  // for an alert of release 0.3.0

  void add(int64_t first_ms, int64_t end_ms);
  bool overlaps(int64_t first_ms, int64_t end_ms) const;
  // Takes a row that clears the alert. If that lies within a span, the span ends there, and the result is true.
  bool cut_at(int64_t time_ms);
  friend void fields_of(Fields& f, Reported& reported);

  int64_t open_ms = kNoTime;  // the first row of the excursion that is firing and confirmed

 private:
  struct Span {
    int64_t first = 0, end = 0;
    bool is_joined = false;
  };
  std::vector<Span> spans_;  // by `first`
};

}  // namespace ringlet::alerts
