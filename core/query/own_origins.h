// The origins of a table (origins.h) as a limited login may know of them.
//
// Always holds
//   - a site appears only if the limit names it, or if it has one of the limit's series in the table
//   - MQTT sources, which all series share, appear without their names
#pragma once

#include <string>

#include "core/query/origins.h"
#include "core/replication/series/series_read.h"

namespace ringlet {

// Without `needs_healthy`, only those that need a warning. REQUIRES: context.only is set.
Task<Result<TableOrigins>> own_origins(const TableOrigins& all, bool needs_healthy, Coordinator& coordinator,
                                       TableRef table, SeriesReadOptions options, const RequestContext& context);

// A text of TableOrigins, without its advice, which names commands for administrators.
std::string for_limited_login(std::string doubts);

}  // namespace ringlet
