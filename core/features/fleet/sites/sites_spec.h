// The descriptor of hubs and their sites.
#pragma once

#include "core/features/fleet/sites/site_list.h"
#include "core/features/spec/feature_spec.h"

namespace ringlet::fleet {

FeatureSpec sites_spec();

// The texts of the findings. Pure.
std::optional<Finding> sites_cloned(const SiteFacts& sites);
std::optional<Finding> sites_silent(const SiteFacts& sites);
std::optional<Finding> sites_unhealthy(const SiteFacts& sites);
std::optional<Finding> sites_lack_ca(const SiteFacts& sites);
std::optional<Finding> sites_need_review(const SiteFacts& sites);
std::optional<Finding> hub_unreachable(const std::string& trouble);

}  // namespace ringlet::fleet
