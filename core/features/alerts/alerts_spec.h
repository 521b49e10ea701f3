// The descriptor of alerts.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet::alerts {

FeatureSpec alerts_spec();

// The texts of the findings. Pure.
std::optional<Finding> alerts_failing(const std::vector<std::string>& errors);

}  // namespace ringlet::alerts
