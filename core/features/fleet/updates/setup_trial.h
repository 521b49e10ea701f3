// SetupTrial: watches the site after a setup, and keeps that setup or goes back. trial_plan.h decides.
//
// Always holds
//   - the catalog has the trial, so it begins again after a restart or on another node
//   - any node can fail it, but only the one that reports to the hub lets it pass
//   - a replaced MQTT rule stays until its successors have stored readings, however long after the trial that is
//   - the site needs no hub to go back
//   - a hub can shorten a trial or fail it, but cannot undo a setup that has passed
// On shard 0's executor.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/periodic_task.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/setup_plan.h"
#include "core/features/fleet/updates/trial_plan.h"

namespace ringlet {

class SetupTrial final : public PeriodicService {
 public:
  explicit SetupTrial(Node& node);

  SiteTrial stored() const;                     // without an ID if there is none
  std::optional<UpdateStatus> status() const;   // of a running or failed trial, without the revision
  void take_orders(const TrialOrders& orders);  // from each answer
  // For setup::HubSetup::trial. It holds the site's condition as of this call, and continues the baseline of a running trial.
  std::function<Bytes(const setup::Change&)> prepare(SiteTrial trial, const SiteSetupRecord& record) const;

  Semaphore turn{1};  // held while a setup is applied or a trial ends

 private:
  Task<void> run() override;
  Task<void> retire_replaced_rules();
  Task<void> judge();
  Task<Status> go_back(SiteTrial trial, std::string reason);
  void count_readings();
  TrialFacts facts() const;

  Node& node_;
  fleet::HubClient& client_;
  std::map<std::string, ReadingFlow> flows_;
  // Of the trial that this node is watching:
  std::string id_, progress_;
  Instant began_at_{}, heard_at_{};
  std::optional<TrialOrder> order_;
  std::string kept_;  // what the last return has left in place
};

}  // namespace ringlet
