// The warnings of an InfluxQL SELECT whose points come from an origin that is behind or has lost some (core/query/origins.h). Pure.
#pragma once

#include <string>

#include "core/influxql/plan.h"
#include "core/query/origins.h"

namespace ringlet::influxql {

// Appends them to `warnings`, for the plan's measurements and those of its subqueries.
void add_origin_warnings(const Origins& origins, const Plan& plan, std::string& warnings);

}  // namespace ringlet::influxql
