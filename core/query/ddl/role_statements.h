// Statements about roles carried out: asked for, passwords hashed beside, one catalog command, planned again where somebody else was
// faster. Private to core/query.
#pragma once

#include "core/cql/syntax/ast.h"
#include "core/query/processor.h"

namespace ringlet {

bool is_role_statement(const cql::Statement& statement);

// Runs on `home`'s executor; everything outlives the Task. Where the client changes its own password its login stays current.
Task<Result<QueryResult>> run_role_statement(const cql::Statement& statement, Shard& home,
                                             const QueryServices& services, const std::string& keyspace, Identity& who);

}  // namespace ringlet
