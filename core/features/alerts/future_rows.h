// FutureRows: the rows of one series that were evaluated before the node's clock reached their times. Pure.
//
// They are kept as a few spans of time. A sensor whose clock runs ahead extends one span, and a stray row is a span of its own, so it
// hides no other row.
#pragma once

#include <vector>

#include "core/base/fields.h"

namespace ringlet::alerts {

class FutureRows {
 public:
  static constexpr int64_t kGapMillis = 15 * 60'000;  // a longer one begins a new span

  bool add(int64_t time_ms, int64_t now_ms);  // takes any row; false: it has been evaluated
  void forget_through(int64_t time_ms);
  int64_t first_unread_ms(int64_t now_ms) const;
  bool reaches(int64_t time_ms) const { return !spans_.empty() && spans_.back().last >= time_ms; }
  bool ends_at(int64_t time_ms) const;  // any span
  friend void fields_of(Fields& f, FutureRows& rows);

 private:
  struct Span {
    int64_t first = 0, last = 0;
    bool is_abandoned = false;  // the sensor's clock has been corrected, so new rows will fall into it
    bool is_long() const { return last - first > 60'000; }
  };
  std::vector<Span> spans_;  // ascending
};

}  // namespace ringlet::alerts
