// Moves a meter to the month that the clock or the running time shows.
#include "core/features/uplink/backlog/budget.h"

#include "core/data/time_text.h"

namespace ringlet {

UplinkMeter meter_after(UplinkMeter meter, uint64_t elapsed_seconds, std::optional<Seconds> now) {
  constexpr uint64_t kLongestMonthSeconds = uint64_t{31} * 86400;
  meter.seconds += elapsed_seconds;
  if (!now || now->raw < 0)
    return meter.seconds < kLongestMonthSeconds ? meter : UplinkMeter{.month = meter.month == 0 ? 0 : meter.month + 1};
  const Civil date = civil_from_days(now->raw / 86400);
  const uint64_t month = (static_cast<uint64_t>(date.year - 1970) * 12) + date.month;
  meter.seconds = (uint64_t{date.day - 1} * 86400) + static_cast<uint64_t>(now->raw % 86400);
  if (meter.month == 0) meter.month = month;
  if (month == meter.month) return meter;
  const uint64_t earlier = month == meter.other_month ? meter.other_bytes : 0;
  const uint64_t bytes = month < meter.month ? std::max(earlier, meter.bytes) : earlier;
  return {
      .month = month, .bytes = bytes, .seconds = meter.seconds, .other_month = meter.month, .other_bytes = meter.bytes};
}

}  // namespace ringlet
