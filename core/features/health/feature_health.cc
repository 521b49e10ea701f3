// Joins the findings of features with those of the node.
#include "core/features/health/feature_health.h"

#include "core/features/health/findings.h"

namespace ringlet {

void add_finding(std::vector<Finding>& findings, const char* code, std::optional<Finding> found) {
  if (found) findings.emplace_back(*std::move(found)).code = code;
}

std::vector<FindingDescription> describe_findings(std::span<const FeatureHealth> features) {
  std::vector<FindingDescription> all;
  const auto add = [&all](const auto& kinds) {
    for (const auto& kind : kinds) all.push_back({kind.code, kind.to_log, kind.over});
  };
  add(urgent_findings());
  for (const FeatureHealth& feature : features) add(feature.findings);
  add(lesser_findings());
  return all;
}

}  // namespace ringlet
