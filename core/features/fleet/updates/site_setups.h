// SiteSetups: on the node that reports to the hub, downloads the offered setup and applies it to the site. setup_plan.h decides.
//
// Always holds
//   - nothing is downloaded before the offer's signature is verified, and nothing is read before the whole file matches it
//   - the hub is asked before a setup is applied, so it knows which sites have begun
//   - a revision is recorded before it is applied, and reported only after that, so the hub repeats an interrupted one
// On shard 0's executor.
#pragma once

#include <cstdint>
#include <string>

#include "core/env/periodic_task.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/setup_plan.h"

namespace ringlet {

class SiteSetups final : public PeriodicService {
 public:
  SiteSetups(Node& node, std::string trusted_key);  // PEM

  UpdateStatus status() const;         // for each report
  void take_offer(UpdateOffer offer);  // from each answer

 private:
  Task<void> run() override;
  Task<Result<InstallStep>> advance(const UpdateOffer& offer);  // an error may pass by itself
  Task<Status> download(uint64_t file_bytes);
  Task<Result<InstallStep>> apply(const UpdateManifest& manifest);
  SiteSetupRecord record() const;
  Task<Status> store(SiteSetupRecord changed);
  void finish(const InstallStep& step);

  Node& node_;
  fleet::HubClient& client_;
  const std::string trusted_key_;
  UpdateOffer offered_;
  UpdateStatus status_;  // without the revision
  Bytes file_;           // of status_.id, as far as it is downloaded
  int tries_ = 0;        // since the hub last made its offer
  fleet::DailyAllowance early_reports_, downloaded_chunks_;
};

}  // namespace ringlet
