// The values of a tag that occur in a time range, found through the index of series instead of a scan of all series.
#pragma once

#include <functional>

#include "core/features/influxql/table_scan.h"

namespace ringlet::influxql {

// Calls `take` once for each value of a series that has a row in the times. Returns false, and has not called it, if a scan is better.
Task<Result<bool>> list_live_values(Execution& execution, const Measurement& measurement, const Column& tag,
                                    Window times, std::function<Status(const std::string&)> take);

}  // namespace ringlet::influxql
