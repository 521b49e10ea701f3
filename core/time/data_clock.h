// DataClock: the time for readings that bring none. While the wall clock is behind the data, a shard's Stamps only count on from the
// newest write. This clock adds the time that has elapsed, so that such readings keep their intervals.
// Only a lone node uses it. The nodes of a ring would each count from their own start, and their timestamps would drift apart.
//
// Always holds
//   - it is never below the Stamps, and goes back only when they do or when the wall clock is trusted
//   - within kClocksApartMicros of the wall clock it runs at half speed, or a clock that was corrected by minutes would never catch up
// On the executor of the shard whose Stamps it is given.
#pragma once

#include <algorithm>
#include <utility>

#include "core/base/must.h"
#include "core/time/client_clock.h"
#include "core/time/stamps.h"
#include "core/time/time_service.h"

namespace ringlet {

class DataClock {
 public:
  DataClock(const TimeService& time, Timestamp newest_write, Instant now)
      : time_(time), last_(newest_write), last_stamp_(newest_write), read_at_us_(now.nanos / 1000) {}

  // `stamp` is the result of Stamps::next(), and is returned unchanged while that follows the wall clock.
  Timestamp next(Timestamp stamp, Instant now) {
    const int64_t now_us = now.nanos / 1000, elapsed_us = now_us - std::exchange(read_at_us_, now_us);
    MUST(elapsed_us >= 0);
    const Timestamp wall = time_.now();
    if (stamp < std::exchange(last_stamp_, stamp) || (is_in_future(last_, wall) && time_.is_trusted()))
      return last_ = stamp;
    const int64_t step_us = !is_in_future(stamp, wall)                               ? 0
                            : last_.raw + elapsed_us - wall.raw > kClocksApartMicros ? elapsed_us
                                                                                     : elapsed_us / 2;
    return last_ = std::max(stamp, Timestamp{last_.raw + std::max<int64_t>(step_us, 1)});
  }

 private:
  const TimeService& time_;
  Timestamp last_, last_stamp_;
  int64_t read_at_us_;
};

// Makes a shard's later timestamps exceed `time`. They do not follow a newer one that a client has written.
inline void continue_from(Timestamp time, Stamps& stamps) {
  if (stamps.next() >= time) return;
  const Timestamp newest = stamps.newest();
  stamps.begin(time);
  stamps.note(newest);
}

}  // namespace ringlet
