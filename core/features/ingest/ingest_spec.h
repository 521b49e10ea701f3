// The descriptor of line protocol and MQTT.
#pragma once

#include "core/features/ingest/recent_rejections.h"
#include "core/features/spec/feature_spec.h"

namespace ringlet::ingest {

FeatureSpec ingest_spec();

// The texts of the findings. Pure.
std::optional<Finding> points_rejected(const std::vector<RejectionCause>& causes);

}  // namespace ringlet::ingest
