// Runs a SELECT: it groups the series of its tables and subqueries, and evaluates one group after the other.
#pragma once

#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

Task<Status> run_select(Execution& execution, const Plan& plan, ResultSink& sink);

}  // namespace ringlet::influxql
