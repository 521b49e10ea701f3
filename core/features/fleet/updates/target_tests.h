// TargetTests: connects to the uplinks' targets and the alert destinations that a setup on trial has changed.
//
// Always holds
//   - no alert and no row is sent
//   - a target fails only after several attempts, so a short outage does not end a trial
// On shard 0's executor.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/env/periodic_task.h"
#include "core/features/fleet/updates/trial_plan.h"
#include "core/features/uplink/target.h"

namespace ringlet {

class Node;

class TargetTests final : public PeriodicService {
 public:
  TargetTests(Node& node, UplinkDialer dialer);

  void begin(const std::set<std::string>& titles);  // and forgets the earlier ones
  void add_outcomes(TrialFacts& facts) const;
  Task<void> stop() override;

 private:
  struct Test {
    int failures = 0;
    std::string error = {};  // of the last one
  };
  Task<void> run() override;
  Task<Status> reach(const std::string& title);

  Node& node_;
  const UplinkDialer dialer_;
  std::map<std::string, std::shared_ptr<Test>> unreached_;  // by title
  std::unique_ptr<UplinkTarget> target_;                    // while it is being tested
};

}  // namespace ringlet
