// The part of the combined simulation's alerts that compares them with the true excursions of some freezers.
#pragma once

#include "tests/sim/alert_scene.h"
#include "tests/sim/combined_features.h"

namespace ringlet::sim::combined {

// `at_site` gets the ring's messages, and outlives the feature. The destination "ops" exists before the first step.
FeatureRef freezers_feature(Scene& scene, const AlertReceiver& at_site);

}  // namespace ringlet::sim::combined
