// Which tables a deletion covers, and which of their points. Pure.
//
// Always holds
//   - a plan's condition depends only on tags
//   - a roll-up is covered only if the statement names it, because it is meant to outlive its source
#pragma once

#include <vector>

#include "core/features/influxql/execution.h"
#include "core/influxql/plan.h"

namespace ringlet::influxql {

// One plan for each table, whose only measurement it is. `all` must find tables whatever the role, which needs no SELECT to delete.
// Errc::unauthorized if the role may not change one of them. Patterns skip the tables on which it has no permission at all.
Result<std::vector<Plan>> plan_deletion(const Execution& execution, const Statement& statement, Measurements& all,
                                        Charge& memory);

}  // namespace ringlet::influxql
