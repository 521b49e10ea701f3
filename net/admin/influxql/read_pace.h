// ReadPace: decides when queries pause, so that a dashboard that refreshes continuously leaves time for writes. Pure.
//
// Always holds
//   - while writes keep arriving, queries get a third of the time after a first burst
//   - without writes nothing pauses, and no pause is longer than kPauseMax
#pragma once

#include <algorithm>

#include "core/env/clock.h"

namespace ringlet::http {

class ReadPace {
 public:
  static constexpr Duration kQuiet = millis(50);  // a gap between writes that ends a pause
  static constexpr Duration kCreditMax = seconds(1), kPauseMax = seconds(5);

  // A large batch on a slow machine takes longer than kQuiet.
  void begin_write() { ++running_writes_; }
  void end_write() { --running_writes_; }

  // A query has worked from `since` until `now`. Time in which several worked counts once.
  void charge(Instant since, Instant now) {
    since = std::max(since, charged_until_);
    charged_until_ = now;
    if (since < quiet_from_) quiet_from_ = now + kQuiet;  // the query may have held up the next write
    resume_ = std::min(std::max(resume_, since - kCreditMax) + Duration{3 * (now - since).nanos}, now + kPauseMax);
  }

  // `writes` is a counter that each write raises. Ask again at the time returned, unless it has come already.
  Instant pause_until(Instant now, uint64_t writes) {
    if (writes != writes_ || running_writes_ > 0) quiet_from_ = now + kQuiet;
    writes_ = writes;
    if (now >= quiet_from_) resume_ = std::min(resume_, now + kCreditMax);
    return std::min(resume_, quiet_from_);
  }

 private:
  Instant resume_{}, charged_until_{}, quiet_from_{};
  uint64_t writes_ = 0, running_writes_ = 0;
};

}  // namespace ringlet::http
