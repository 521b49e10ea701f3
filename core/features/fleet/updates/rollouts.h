// Rollouts: stores signed updates on a hub, offers one per board to its sites, and stops when rollout_plan.h says so.
//
// Always holds
//   - several setups may be on offer, and a site gets the one that was added last among those that reach it
//   - files and the sites' progress are in replicated tables, so every node of the hub serves every site
//   - a file is offered only after it was read back and matched its checksums. The hub has no key, and only sites check the signature
//   - a stop is stored in the catalog, and only an administrator ends it
//   - silence is measured by each node's monotonic clock, so neither an outage of the hub nor a wrong date stops a rollout
//   - each node admits one site at a time, so a hub of N nodes may exceed a share or a wave by N - 1 sites
// On shard 0's executor.
#pragma once

#include "core/env/periodic_task.h"
#include "core/features/fleet/updates/rollout_plan.h"
#include "core/node/calls.h"

namespace ringlet {

std::vector<ListedRollout> list_rollouts(const Catalog& catalog);   // setups first, the last one added first
std::vector<std::string> stopped_rollouts(const Catalog& catalog);  // a sentence each

class Rollouts final : public PeriodicService {
 public:
  using Edit = std::function<void(Rollout&)>;
  explicit Rollouts(Node& node);

  // `at` is a multiple of kUpdateChunkBytes. Returns the ID, which the piece at 0 does not need. That piece deletes abandoned files.
  Task<Result<std::string>> store(std::string id, uint64_t at, BytesView piece);
  // Starts the rollout of a stored file in place of its board's earlier one, or edits the one that it has.
  Task<Status> offer(std::string id, Edit edit);
  Task<Status> change(std::string id, Edit edit);  // an empty `edit` removes the rollout and its file
  Task<Result<std::vector<RolloutSite>>> sites(const ListedRollout& rollout);

  // For each report, in this order.
  void note_report(const std::string& site, const fleet::SiteReport& report);
  Task<UpdateOffer> take_status(std::string site, UpdateStatus status);
  TrialOrders trial_orders(const std::string& site, const UpdateStatus& setup, const UpdateOffer& offer) const;

  Task<Result<Bytes>> serve(std::string site, UpdateCall call);

 private:
  struct Seen {
    size_t sites = 0;
    // By site: its round and the number of its reports on trial, and since when they have been the same.
    std::map<std::string, std::pair<std::pair<uint32_t, uint64_t>, Instant>> installing;
  };
  struct Reporter {
    SiteCondition condition;
    ReadingFlow readings;
    std::string failed_id;  // of the setup whose trial it had failed at its last report
  };
  enum class Reach : uint8_t { none, settled, due };  // of a rollout, at one site
  Task<void> run() override;
  Task<Result<Bytes>> answer(const Call& call);
  Task<Result<Reach>> follow(const ListedRollout& rollout, const std::string& site, const UpdateStatus& status,
                             bool is_first);
  RolloutSite with_report(RolloutSite site, const ListedRollout& rollout, const UpdateStatus& status);
  bool has_trials() const;
  Task<Result<bool>> admit(const ListedRollout& rollout, RolloutSite site);
  Task<Status> propose(std::optional<ListedRollout> added, std::string id, Edit edit);
  void note_upload(const std::string& id);
  Task<Status> erase(std::string id);

  Node& node_;
  std::map<std::string, Seen> seen_;           // by ID, as of the last sites()
  std::map<std::string, Reporter> reporters_;  // by site, of those that report to this node
  std::map<std::string, Instant> uploads_;     // by ID: when this node got a piece of a file that is not offered yet
  size_t serving_ = 0;
  bool is_admitting_ = false;
};

}  // namespace ringlet
