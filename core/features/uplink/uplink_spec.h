// The descriptor of uplinks, whose service starts early (uplink_feature.h).
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec uplink_spec();

// The texts of the findings. Pure.
std::optional<Finding> uplinks_stuck(const std::vector<std::string>& stalls);
std::optional<Finding> uplinks_lack_columns(const std::vector<std::string>& columns);
std::optional<Finding> uplink_losses(const std::vector<std::string>& losses);
std::optional<Finding> uplink_text_as_zero(const std::vector<std::string>& distortions);

}  // namespace ringlet
