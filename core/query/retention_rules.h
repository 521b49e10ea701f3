// What retention forbids in statements, and the warning for a write below a table's horizon.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/cql/plan/modify_plan.h"
#include "core/meta/catalog_command.h"
#include "core/shard/shard_horizons.h"

namespace ringlet {

inline constexpr FormatVersion kRetentionFormat{2};

// Errc::invalid if the command gives retention to a table that cannot have it, or before the ring has the format for it.
Status check_retention(const CatalogCommand& command, FormatVersion format);

// Errc::invalid for a conditional write to a table with retention. Counts the writes below a horizon, and adds one warning for them.
Status check_retention(std::span<const cql::BoundModify> writes, ShardHorizons& horizons,
                       std::vector<std::string>& warnings);

}  // namespace ringlet
