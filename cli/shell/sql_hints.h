// Hints for statements that failed because they are SQL. The node's errors are Cassandra's, word for word, so the shell adds the advice. Pure.
#pragma once

#include <string_view>

namespace ringlet::cli {

// One line that names the CQL form, or "" if the error is not one of a known SQL habit.
std::string_view sql_hint(std::string_view error, std::string_view statement);

}  // namespace ringlet::cli
