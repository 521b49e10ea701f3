// A timestamp from the far future is a mistake (milliseconds taken for microseconds, a clock that is years ahead): nothing written
// later wins over it. So it is refused, while the node knows what time it is.
#pragma once

#include "core/base/result.h"
#include "core/env/clock.h"
#include "core/ring/node_info.h"

namespace ringlet {

inline Status check_timestamp(Timestamp at, const NodeInfo& node, const Clock& clock) {
  const int64_t ahead = node.timestamp_ahead_seconds_max * 1'000'000;
  if (ahead == 0 || at.raw <= clock.wall().raw + ahead || !clock.trusted()) return {};
  return fail(Errc::invalid, "the timestamp " + std::to_string(at.raw) + " is more than " +
                                 std::to_string(node.timestamp_ahead_seconds_max / 3600) +
                                 " hours in the future; timestamps are microseconds since 1970 "
                                 "(timestamp-ahead-hours-max)");
}

}  // namespace ringlet
