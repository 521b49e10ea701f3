// The conditions on time in a WHERE clause. Pure.
#pragma once

#include "core/influxql/syntax.h"

namespace ringlet::influxql {

// A constant such as now() - 1h or '2026-01-05'. A text without an offset is on the clocks of `zone`.
Result<Time> time_of(const Expr& expr, Time now, const std::string& zone);

bool mentions_time(const Expr& expr);

// Narrows `times` and returns the rest of the condition. As in InfluxDB, a bound inside an OR applies to the whole statement.
Result<Expr> take_time_range(const Expr& where, Time now, const std::string& zone, Window& times);

inline Window overlap(Window a, Window b) { return {std::max(a.first, b.first), std::min(a.last, b.last)}; }

// Stops at the limits of Time, which stand for "no bound" and never move.
inline Time moved(Time time, int64_t by) {
  return time == INT64_MIN || time == INT64_MAX ? time : __builtin_elementwise_add_sat(time, by);
}

inline Window millisecond_of(Time time) {
  constexpr int64_t kLength = 1'000'000;
  const int64_t past = (time % kLength + kLength) % kLength;
  return {moved(time, -past), moved(time, kLength - 1 - past)};
}

}  // namespace ringlet::influxql
