// The table extension that marks the target of a roll-up. core/features/rollup/rollup_plan.h describes its content.
#pragma once

namespace ringlet {

inline constexpr const char* kRollupExtension = "ringlet.rollup";

}  // namespace ringlet
