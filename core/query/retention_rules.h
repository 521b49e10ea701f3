// What retention forbids in statements, and the warning for a write below a table's horizon.
#pragma once

#include <string>

#include "core/catalog/catalog_command.h"
#include "core/cql/plan/modify_plan.h"

namespace ringlet {

inline constexpr FormatVersion kRetentionFormat{2};

// Errc::invalid if the command gives retention to a table that cannot have it, or before the ring has the format for it.
Status check_retention(const CatalogCommand& command, FormatVersion format);

// Completes the command of a statement, so that only a table's option `retention` changes whether it follows its keyspace.
void keep_retention_choice(CatalogCommand& command, const Schema& schema, bool names_retention, FormatVersion format);

// Errc::invalid for a conditional write to a table with retention.
Status check_retention(const cql::ModifyPlan& plan);

std::string below_horizon_warning(const Table& table, Timestamp at, Timestamp horizon);

}  // namespace ringlet
