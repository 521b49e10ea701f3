// TimeShare: how a loop divides its time between short work, such as point reads and writes, and slices of long work. Pure.
//
// Always holds
//   - long work gets all the time that short work leaves, and a quarter of the loop's time even if short work leaves none
//   - slices are short only while there is short work to wait for them, because each slice costs a check of the sockets
#pragma once

#include <cstdint>

#include "core/env/clock.h"

namespace ringlet {

class TimeShare {
 public:
  Duration slice(Instant now) const;
  Duration first_slice(Instant now) const;  // a task is short work until it has run for this long without a pause
  bool owes_a_slice() const;

  void record_short_work(Instant begin, Instant end);  // only that which ran while long work was queued
  void record_owed_slice(Duration length);
  void record_free_slice(Duration length);  // it ran because the loop had nothing else to do

 private:
  int64_t owed_nanos_ = 0;
  Instant contended_until_{};
};

}  // namespace ringlet
