// Runs DELETE, DROP SERIES and DROP MEASUREMENT as CQL statements of the caller's role, so that they get the timestamps, the replication and
// the change log of any other deletion.
//
// Always holds
//   - permissions, conditions and uplinks are checked for all tables before the first one is changed
//   - AutoSnapshots::before_deletion() precedes a table's first change. A table without matching series is left alone
//   - one exact time deletes rows, which corrects roll-ups. Other times delete ranges or partitions, which leaves roll-ups alone
//   - a statement that fails may have deleted a part of its points, and can be repeated
#pragma once

#include <string>

#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

// `notices` gets sentences about snapshots and the warnings of the statements, also after an error.
Task<Status> delete_points(Execution& execution, const Statement& statement, std::string& notices);

}  // namespace ringlet::influxql
