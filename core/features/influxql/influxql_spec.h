// The descriptor of InfluxQL, which runs inside requests and has no service.
#pragma once

#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec influxql_spec();

}  // namespace ringlet
