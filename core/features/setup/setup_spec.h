// The descriptor of setup files. Their service is added by the program around the node (net/admin/setup/setup_service.h).
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet::setup {

FeatureSpec setup_spec();

}  // namespace ringlet::setup
