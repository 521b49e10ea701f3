// CQL through the admin API, for the commands that stand for one statement.
#pragma once

#include <string>

#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"

namespace ringlet::cli {

// The rows of all pages, each an object by column name.
Result<Json> rows_of_statement(const AdminOptions& admin, const std::string& text);
// Prints `done`, or with --json the node's response. The node's warnings go to stderr. Returns the exit code.
int run_statement(const AdminOptions& admin, const std::string& text, const std::string& done);
// "KEYSPACE k" or "TABLE k.t", quoted as needed.
Result<std::string> cql_target(const std::string& name);

}  // namespace ringlet::cli
