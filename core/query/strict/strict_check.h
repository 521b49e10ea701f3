// The checks of `serve --strict-cassandra`: they reject what Ringlet accepts and Apache Cassandra 5.0 does not. Pure.
//
// Always holds
//   - they run after planning, so a statement that is wrong in both databases keeps Cassandra's own error
//   - they only reject, with Errc::invalid: a statement that passes has the plan and the result that it has without them
//   - they belong to a connection and not to a plan, because the node's own statements share the plans
// The manual lists what they reject under "Accepted by Ringlet only". A new extension of CQL needs a check here.
#pragma once

#include <span>

#include "core/cql/expr/terms.h"
#include "core/data/mutation.h"
#include "core/query/prepared.h"
#include "core/query/result.h"

namespace ringlet {

struct StrictExecution {
  const cql::Evaluation& evaluation;
  const QueryOptions& options;
  bool is_in_conditional_batch = false;  // of a BATCH message
};

// `execution` is null when the statement is only prepared.
Status check_strict(const PreparedStatement& statement, const Schema& schema, const StrictExecution* execution);
Status check_strict_mutations(std::span<const Mutation> mutations, const Schema& schema);

}  // namespace ringlet
