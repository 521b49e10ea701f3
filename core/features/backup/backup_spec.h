// The descriptor of backups in a directory or a bucket.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec backup_spec();

// The texts of the findings. Pure.
std::optional<Finding> backups_failing(const std::vector<std::string>& problems);

}  // namespace ringlet
