// The descriptor of retention, whose service starts early (retention_feature.h).
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec retention_spec();

}  // namespace ringlet
