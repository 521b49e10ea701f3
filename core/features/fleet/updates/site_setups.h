// SiteSetups: on the node that reports to the hub, downloads the offered setup and applies it to the site. setup_plan.h decides.
//
// Always holds
//   - nothing is downloaded before the offer's signature is verified, and nothing is read before the whole file matches it
//   - the hub is asked before a setup is applied, so it knows which sites have begun
//   - a revision is recorded before it is applied, and reported only after that, so the hub repeats an interrupted one
//   - an endorsed key is stored as soon as an offer brings it, so a site that waits for its turn already rejects the former key
// On shard 0's executor.
#pragma once

#include <cstdint>
#include <string>

#include "core/env/periodic_task.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/setup_plan.h"
#include "core/features/fleet/updates/setup_trial.h"

namespace ringlet {

class SiteSetups final : public PeriodicService {
 public:
  SiteSetups(Node& node, const std::string& named_key, std::string offline_key);  // PEM; the second may be empty

  UpdateStatus report();                                   // for each report
  SetupDetails details() const;                            // likewise
  void take_offer(UpdateOffer offer, TrialOrders orders);  // from each answer

 private:
  Task<void> run() override;
  UpdateStatus status() const;
  Task<Result<InstallStep>> advance(const UpdateOffer& offer);  // an error may pass by itself
  Task<Result<UpdateManifest>> verify(const UpdateOffer& offer);
  Task<Status> download(uint64_t file_bytes);
  Task<Result<InstallStep>> apply(const UpdateManifest& manifest);
  SiteSetupRecord record() const;  // with the owner's key
  Task<Status> store(SiteSetupRecord expected, SiteSetupRecord changed);
  bool has_keys_format() const;
  void finish(const InstallStep& step);

  Node& node_;
  fleet::HubClient& client_;
  SetupTrial& trial_;
  const std::string named_key_, offline_key_;  // a line, and PEM
  UpdateOffer offered_;
  TrialOrders orders_;
  bool has_reported_trial_ = false;  // in the last report
  UpdateStatus status_;              // without the revision
  Bytes file_;                       // of status_.id, as far as it is downloaded
  int tries_ = 0;                    // since the hub last made its offer
  fleet::DailyAllowance early_reports_, downloaded_chunks_;
};

}  // namespace ringlet
