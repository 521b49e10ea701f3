// What retention forbids in statements, and the warning for a write below a table's horizon.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/cql/plan/modify_plan.h"
#include "core/meta/catalog_command.h"
#include "core/shard/shard_horizons.h"
#include "core/timestamp/stamps.h"

namespace ringlet {

inline constexpr FormatVersion kRetentionFormat{2};

// Errc::invalid if the command gives retention to a table that cannot have it, or before the ring has the format for it.
Status check_retention(const CatalogCommand& command, FormatVersion format);

// A write whose timestamp is below the horizon only because a clock is wrong must not be lost, so it takes the node's time, or the horizon
// if the node's clock is the wrong one. Returns true if it has changed `defaults`. USING TIMESTAMP is never changed.
bool lift_above_horizon(cql::WriteDefaults& defaults, Timestamp horizon, Stamps& stamps, Timestamp wall);

// Errc::invalid for a conditional write to a table with retention. Counts the writes below a horizon, and adds one warning for them.
Status check_retention(std::span<const cql::BoundModify> writes, ShardHorizons& horizons,
                       std::vector<std::string>& warnings);

}  // namespace ringlet
