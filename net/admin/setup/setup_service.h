// SetupService: applies setup files to a running node, and watches the node's own file. Used on shard 0.
//
// Always holds
//   - apply() reads no file: its caller brings the secrets
//   - the node's own file is applied once for each content, and only after two reads have agreed, except at the start
//   - no file keeps the node from starting or serving
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/env/periodic_task.h"
#include "core/env/rng.h"
#include "core/features/setup/applier.h"
#include "core/features/setup/record.h"
#include "net/admin/setup/setup_plan.h"

namespace ringlet::alerts {
struct Destination;
}

namespace ringlet::http {

// The functions may block, and are empty if the owner has named no such file or directory.
struct SetupSources {
  using ReadSecrets = std::function<Result<SetupSecrets>(const SetupFile&)>;
  std::string name;  // of the node's own file
  std::function<Result<std::string>()> read_file;
  ReadSecrets read_secrets, read_hub_secrets;
  bool is_hub_admin = false;  // the owner has lifted the limits of hub_limits.h
  // It does not block. Empty: the node connects to no other system.
  std::function<Task<Status>(const alerts::Destination&)> reach_destination = {};
};

struct SetupReport {
  std::vector<std::string> changes, notes, missing_consents;  // the last only after a dry run
};

class SetupService final : public PeriodicService, public setup::Applier {
 public:
  SetupService(Node& node, SetupSources sources);

  Task<Result<SetupReport>> apply(SetupOrder order, bool is_dry_run = false);
  Task<Result<setup::Outcome>> apply_from_hub(setup::HubSetup setup) override;
  Task<Result<std::vector<std::string>>> go_back(std::vector<SetEntry> entries) override;
  std::set<std::string> awaited_rules() override;
  Task<Status> retire_for(std::set<std::string> working) override;
  Task<Status> end_trial() override;
  Task<Status> reach_destination(std::string name) override;
  std::vector<std::string> differences() override;
  std::string site() const;  // this node's name at its hub, or empty
  std::string exported() const override;
  std::string problem() const override { return problem_; }

  Task<Status> start()
      override;  // waits some seconds for the own file, so that the first clients find its tables and roles

 private:
  Task<void> run() override;
  Task<Status> apply_own_file();
  Task<Result<SetupPlan>> commit(SetupOrder& order, bool is_dry_run);
  Task<Result<SetupPlan>> plan(const SetupOrder& order, const CatalogState& state);
  using Planning = std::function<Result<SetupPlan>(const CatalogState&, const setup::Surroundings&)>;
  Task<Result<SetupPlan>> plan_with(const CatalogState& state, const Planning& planning);
  Task<Result<SetupPlan>> commit_plan(Planning planning);
  void announce(const Schema& before, const Schema& after, const std::vector<std::string>& changes);
  Task<Status> prepare(const SetupOrder& order, const SetupPlan& plan, const Schema& before,
                       std::vector<std::string>& notes);
  void end_first_attempt();

  Node& node_;
  const SetupSources sources_;
  std::unique_ptr<Rng> rng_;
  Semaphore turn_{1};
  size_t waiting_ = 0;  // for the turn, or holding it

  bool has_attempted_ = false;
  Event attempted_;
  std::optional<setup::Content> seen_, settled_;  // at the last read; what needs no more work
  Instant retry_at_{};
  Duration retry_pause_{};
  std::string problem_;

  CatalogState compared_;  // with the hub's last setup, which gave differences_
  std::vector<std::string> differences_;
  CatalogEntriesRef awaited_in_;  // which gave awaited_
  std::set<std::string> awaited_;
};

SetupService& add_setup(Node& node, SetupSources sources);  // to a data node, after its features

}  // namespace ringlet::http
