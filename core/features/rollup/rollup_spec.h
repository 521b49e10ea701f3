// The descriptor of roll-ups.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec rollup_spec();

// The texts of the findings. Pure.
std::optional<Finding> rollups_stopped(const std::vector<std::string>& errors, const HealthFacts& facts);
std::optional<Finding> rollups_lack_columns(const std::vector<std::pair<std::string, std::string>>& gaps);

}  // namespace ringlet
