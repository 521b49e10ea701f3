// The features of the combined simulation, and the run of one seed. Each feature has a file of its name.
#pragma once

#include <memory>

#include "tests/sim/combined_writers.h"

namespace ringlet::sim::combined {

using FeatureRef = std::unique_ptr<Feature>;  // null: the plan has not drawn it
FeatureRef table_feature(Scene& scene, Writers& writers);
FeatureRef corruption_feature(Scene& scene, Writers& writers);
FeatureRef alerts_feature(Scene& scene, Writers& writers);
FeatureRef rollup_feature(Scene& scene, Writers& writers);
FeatureRef uplink_feature(Scene& scene, Writers& writers);
FeatureRef url_uplink_feature(Scene& scene, Writers& writers);
FeatureRef backup_feature(Scene& scene, Writers& writers);
FeatureRef undo_feature(Scene& scene, Writers& writers);
FeatureRef devices_feature(Scene& scene, Writers& writers);
FeatureRef housekeeping_feature(Scene& scene, Writers& writers);
FeatureRef overview_feature(Scene& scene, Writers& writers);
FeatureRef source_feature(Scene& scene, Writers& writers);
FeatureRef meter_feature(Scene& scene, Writers& writers);
FeatureRef hung_disk_feature(Scene& scene, Writers& writers);

std::string rollup_table(const Plan& plan);  // its name in the keyspace k

// Returns the first rule that was broken, with an example and the plan, or "". `catalog` becomes that of the last audit.
std::string run_seed(uint64_t seed, const ReadSettings& read_settings, CatalogState& catalog);

}  // namespace ringlet::sim::combined
