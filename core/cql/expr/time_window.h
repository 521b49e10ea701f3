// The times that floor(time, duration, start) maps to one result.
#pragma once

#include "core/base/result.h"
#include "core/data/text_value.h"

namespace ringlet::cql {

struct TimeWindow {
  int64_t first_ms = 0, last_ms = 0;  // both included
};

// The window that `ms` lies in. It fails where floor() does.
Result<TimeWindow> time_window(int64_t ms, const CalendarDuration& duration, int64_t start);

}  // namespace ringlet::cql
