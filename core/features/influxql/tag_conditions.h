// Turns a condition's tests of tags into a filter for the index of series (core/series/tag_filter.h).
//
// Always holds: the filter passes every series for which the condition can be true.
#pragma once

#include "core/features/influxql/table_scan.h"

namespace ringlet::influxql {

// `tag_columns` has, for each slot, the tag's column if the index knows it, and else null.
Task<Result<series::TagFilter>> plan_tag_filter(const Expr& condition, std::span<const Column* const> tag_columns,
                                                TableScan& table);

}  // namespace ringlet::influxql
