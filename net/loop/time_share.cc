// Short work runs up a debt of time, which slices of long work pay off.
#include "net/loop/time_share.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr Duration kContendedSlice = micros(20), kContendedFirstSlice = micros(40), kQuietSlice = micros(250);
constexpr Duration kContentionLasts = millis(100);
constexpr Duration kOwedMax = millis(2);  // a stalled process must not pay for its stall with another
constexpr int64_t kShortPartsPerLongPart = 3;

}  // namespace

Duration TimeShare::slice(Instant now) const { return now < contended_until_ ? kContendedSlice : kQuietSlice; }

Duration TimeShare::first_slice(Instant now) const {
  return now < contended_until_ ? kContendedFirstSlice : kQuietSlice;
}

bool TimeShare::owes_a_slice() const { return owed_nanos_ >= kContendedSlice.nanos; }

void TimeShare::record_short_work(Instant begin, Instant end) {
  owed_nanos_ = std::min(owed_nanos_ + (end - begin).nanos / kShortPartsPerLongPart, kOwedMax.nanos);
  contended_until_ = end + kContentionLasts;
}

// A slice that overruns its time is an advance on the next ones.
void TimeShare::record_owed_slice(Duration length) {
  owed_nanos_ = std::max(owed_nanos_ - length.nanos, -kQuietSlice.nanos);
}

void TimeShare::record_free_slice(Duration length) { owed_nanos_ = std::max<int64_t>(owed_nanos_ - length.nanos, 0); }

}  // namespace ringlet
