// The input of a plan from one table: summaries where they are enough, and otherwise rows.
//
// Always holds
//   - at most one scan is open. It covers many series, and goes on as long as they are read in their order
#pragma once

#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

// `tags` take the place of Plan::tags. With `needs_rows`, open() finds only series that have a row in the times.
std::unique_ptr<Source> table_source(Execution& execution, const Plan& plan, const Measurement& measurement,
                                     std::span<const std::string> tags, bool needs_rows);

}  // namespace ringlet::influxql
