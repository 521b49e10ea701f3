// The descriptor of firmware updates that a hub offers to its sites.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec updates_spec();

// The texts of the findings. Pure.
std::optional<Finding> rollout_stopped(const std::vector<std::string>& reasons);

}  // namespace ringlet
