// The table extension that marks the target of a roll-up. core/features/rollup/rollup_plan.h describes its content.
#pragma once

namespace ringlet {

inline constexpr const char* kRollupExtension = "ringlet.rollup";
// Marks a table that sites fill, which no roll-up may take over (core/features/fleet/intake/site_schema.h).
inline constexpr const char* kSiteChargesExtension = "ringlet.sites";

}  // namespace ringlet
