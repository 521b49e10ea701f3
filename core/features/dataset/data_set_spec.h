// The descriptor of data sets.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec data_set_spec();

}  // namespace ringlet
