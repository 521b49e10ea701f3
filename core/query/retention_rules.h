// What retention forbids in statements, and the warnings for a write that is older than what it has removed.
#pragma once

#include <string>

#include "core/catalog/catalog_command.h"
#include "core/cql/plan/modify_plan.h"
#include "core/data/retention_limits.h"

namespace ringlet {

inline constexpr FormatVersion kRetentionFormat{2};

// Errc::invalid if the command gives retention to a table that cannot have it, or before the ring has the format for it.
Status check_retention(const CatalogCommand& command, FormatVersion format);

// Completes the command of a statement, so that only a table's option `retention` changes whether it follows its keyspace.
void keep_retention_choice(CatalogCommand& command, const Schema& schema, bool names_retention, FormatVersion format);

// The limits that a statement's command gives a table, or the tables that follow a keyspace.
struct RetentionChange {
  std::string keyspace, table;  // no table: the keyspace
  RetentionLimits before, after;
};
std::optional<RetentionChange> retention_change(const CatalogCommand& command,
                                                const Schema& schema);  // nullopt: they stay the same
bool is_tighter(const RetentionLimits& after, const RetentionLimits& before);
std::string spelled_max_age(const RetentionChange& change);  // a sentence; empty if max_age is unchanged or removed

// Errc::invalid for a conditional write to a table with retention.
Status check_retention(const cql::ModifyPlan& plan);

std::string below_horizon_warning(const Table& table, Timestamp at, Timestamp horizon);
std::string evicted_rows_warning(const Table& table, Timestamp at);

}  // namespace ringlet
