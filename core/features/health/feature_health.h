// What a feature contributes to the node's health. Its functions run every few seconds on shard 0's executor, possibly before the
// feature's services have started or after they have stopped.
#pragma once

#include <span>

#include "core/env/task.h"
#include "core/features/health/verdict.h"

namespace ringlet {

class Node;

struct FeatureFinding {
  const char* code;
  std::optional<Finding> (*find)(Node&);  // the caller fills in the code; null: the survey finds it
  bool to_log = false;                    // the monitor logs it, because the feature does not
  const char* over = nullptr;             // what the log says when it ends; null: nothing
};

struct FeatureHealth {
  std::vector<FeatureFinding> findings = {};
  // For findings that share one report, must wait for it, or depend on the node's facts.
  Task<std::vector<Finding>> (*survey)(Node&, const HealthFacts&) = nullptr;
  HealthCheck (*check)(Node&) = nullptr;  // its line in the short list
};

void add_finding(std::vector<Finding>& findings, const char* code, std::optional<Finding> found);  // if there is one

struct FindingDescription {
  const char* code;
  bool to_log;
  const char* over;
};
std::vector<FindingDescription> describe_findings(std::span<const FeatureHealth> features);  // and the node's own

}  // namespace ringlet
