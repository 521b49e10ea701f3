// The descriptor of the background verification, and of the recovery of corrupt files from backups.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec verify_spec();

}  // namespace ringlet
