// When a site wrote the rows of a series. A pass asks only for rows that may raise an alert, because a scan has no write timestamps.
#pragma once

#include <span>
#include <vector>

#include "core/env/task.h"
#include "core/series/description.h"
#include "core/series/field_value.h"

namespace ringlet {
class Node;
}

namespace ringlet::alerts {

// Milliseconds for each of the ascending `times`. A row that cannot be read counts as written at its own time.
Task<std::vector<int64_t>> read_write_times(Node& node, const series::Description& description,
                                            std::span<const BytesView> partition_key,
                                            std::span<const series::ScannedColumn> columns,
                                            std::span<const int64_t> times);

}  // namespace ringlet::alerts
