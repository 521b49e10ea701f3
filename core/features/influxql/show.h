// Runs the SHOW statements.
#pragma once

#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

Task<Status> show_databases(Execution& execution, ResultSink& sink);
Task<Status> show_policies(Execution& execution, const std::string& database, ResultSink& sink);
Task<Status> show_contents(Execution& execution, const Query& query, const Plan& plan, ResultSink& sink);

}  // namespace ringlet::influxql
