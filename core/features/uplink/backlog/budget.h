// When an uplink's month ends. Pure.
//
// Always holds
//   - by a trusted clock, a month is a calendar month in UTC. Otherwise it is 31 days on which the node runs
//   - a clock that goes back grants no bytes, and one that jumps to and fro grants them once
#pragma once

#include <optional>

#include "core/features/uplink/records.h"

namespace ringlet {

// `now`: nullopt while the clock is not trusted.
UplinkMeter meter_after(UplinkMeter meter, uint64_t elapsed_seconds, std::optional<Seconds> now);

}  // namespace ringlet
