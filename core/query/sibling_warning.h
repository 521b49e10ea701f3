// CQL changes only the columns that it names, so a correction of v leaves the value in "v::float", which readers prefer. Pure.
#pragma once

#include <string>

#include "core/cql/syntax/ast_data.h"
#include "core/data/schema.h"

namespace ringlet {

// Both return "" unless the statement leaves out a sibling that would hide its effect.
std::string sibling_warning(const Table& table, const cql::Update& statement);
std::string sibling_warning(const Table& table, const cql::Delete& statement);

}  // namespace ringlet
