// The warning of a SELECT whose rows come from an origin that is behind or has lost some (origins.h). Pure.
#pragma once

#include <string>

#include "core/cql/plan/select_plan.h"
#include "core/query/origins.h"

namespace ringlet {

// Empty: there is none. A statement whose result only lists series gets none, because its reader asks for their readings next.
std::string origin_warning(const TableOrigins& origins, const cql::BoundSelect& select, const ResultMetadata& result);

}  // namespace ringlet
