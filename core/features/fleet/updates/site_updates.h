// SiteUpdates: on the node that reports to the hub, downloads the offered update once and takes the site's gateways through it, one at a
// time. install_plan.h decides.
//
// Always holds
//   - each step begins with a survey of all nodes, so the work continues after a reboot or on another node
//   - nothing is downloaded before a gateway has verified the offer, and nothing is installed before the whole file matches it
//   - a power cut loses at most four chunks of a download
//   - the hub is asked before each installation, so it knows which sites have begun
// On shard 0's executor.
#pragma once

#include "core/env/periodic_task.h"
#include "core/features/fleet/updates/installer.h"

namespace ringlet {

inline constexpr const char* kUpdateDownloadFile = "update.download";

class SiteUpdates final : public NodeService {
 public:
  struct Link {  // to the hub
    std::function<bool()> is_reporter;
    std::function<Task<Result<Bytes>>(Bytes)> call;  // `update_chunk`
    std::function<void()> report_soon;
  };
  SiteUpdates(Node& node, Link link);

  const UpdateStatus& status() const { return status_; }  // for each report
  void take_offer(UpdateOffer offer);                     // from each answer
  const std::string& version() const { return update_.version; }

  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

 private:
  Task<void> run();
  Task<InstallStep> survey(InstallRequest::Action action);
  Task<Status> download();
  Task<Status> install(NodeId node);
  Task<void> free_space();
  void adopt(UpdateOffer offer);
  void publish(const InstallStep& step);
  bool may_continue() const;

  Node& node_;
  const Link link_;
  PeriodicTask work_, space_watch_;
  RingRef ring_;                      // of the last survey
  UpdateOffer offer_, newest_offer_;  // offer_ changes only between two steps
  UpdateManifest update_;             // of offer_
  DownloadRecord record_;
  UpdateStatus status_;
  std::string obstacle_;  // why the last step failed
  Instant offered_at_{}, locks_until_{};
  int tries_left_ = 0;  // until the hub repeats its offer
  int early_reports_left_;
  bool is_allowed_ = false, is_verified_ = false;
};

}  // namespace ringlet
