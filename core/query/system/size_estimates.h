// Rows of system.size_estimates and system.table_estimates, by which Spark and others split a scan. Private to core/query.
//
// File statistics count a partition once in each file that has it, deleted or not. They only size a sample here: the estimate comes from
// the live partitions in a span of tokens, and is exact for a small table on a single node.
#pragma once

#include "core/query/system/system_rows.h"
#include "core/query/system/system_tables.h"

namespace ringlet {

Task<Status> add_size_estimates(SystemRows& rows, const Schema& schema, const SystemState& state,
                                const RequestContext& context);

}  // namespace ringlet
