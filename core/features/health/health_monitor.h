// HealthMonitor: asks the node's parts how they are, once a second for the charts and every few seconds for the verdict, and remembers
// since when each finding holds. What is wrong is told in the node's log, where nobody else tells of it.
//
// Everything on shard 0's executor; what blocks is asked on Env::local. A second in which a shard has no time to answer is part of the
// next one. Nothing here keeps the node from serving or stopping. The charts' points are stored at a stop, and every half
// an hour, and with them how much was written to flash in all: a crash costs no more of them.
#pragma once

#include <functional>
#include <map>

#include "core/catalog/entry_kind.h"
#include "core/env/host_probe.h"
#include "core/env/periodic_task.h"
#include "core/features/health/feature_health.h"
#include "core/features/health/history.h"
#include "core/features/health/verdict.h"
#include "core/node/node.h"

namespace ringlet {

class HealthMonitor final : public PeriodicService {
 public:
  struct Certificate {
    Seconds ends{};
    bool brought = false;
  };
  using CertificateTeller = std::function<std::optional<Certificate>()>;  // of the one that clients are shown
  // The node, the probe and the entry kinds outlive it.
  HealthMonitor(Node& node, HostProbe& probe, CertificateTeller certificate, std::vector<FeatureHealth> features = {},
                EntryKinds entry_kinds = {});

  std::vector<std::string> exposed_secrets() const;  // empty unless a node was removed since the CA was last changed

  void note_crash(std::string report);  // of the previous run; call it before start()

  Task<Status> join() override;  // stores the history

  Task<Result<Verdict>> look();                      // as of now
  const Verdict& latest() const { return latest_; }  // as of a few seconds ago: costs nothing
  bool healthy() const;                              // the same, of this node alone; false: that is not known
  const History& history() const { return history_; }
  const std::optional<DiskSpace>& disk_space() const { return disk_space_; }  // as of a second ago
  Instant history_ends() const { return counted_at_; }

 private:
  Task<void> run() override;
  Task<void> load_history();
  Task<void> store_history();
  Task<void> take_second();
  Task<Result<HealthFacts>> facts();
  void ask_node(HealthFacts& facts);
  void ask_losses(HealthFacts& facts) const;
  void remember(Verdict& verdict);
  void tell(const Finding& finding);
  void tell_ends();
  uint64_t failed_syncs();

  Node& node_;
  HostProbe& probe_;
  const CertificateTeller certificate_;
  const std::vector<FeatureHealth> features_;
  const std::vector<FindingDescription> kinds_;
  const EntryKinds entry_kinds_;
  History history_;
  std::optional<DiskSpace> disk_space_;
  StatementCounts counted_;
  std::vector<uint64_t> requests_;  // of each shard by then
  Verdict latest_;
  std::map<std::string, Timestamp> since_;  // by code
  struct Told {                             // in the log
    Instant at;
    bool is_over = false;
  };
  std::map<std::string, Told> told_;           // by code
  uint64_t written_before_ = 0, written_ = 0;  // to flash: by earlier runs; in all, as of the last look
  uint64_t failed_syncs_ = 0;
  Instant sync_failed_at_{};
  std::string crash_;
  Instant crash_noted_at_{};
  Instant counted_at_{}, looked_at_{}, stored_at_{};
  bool has_loaded_history_ = false;
};

}  // namespace ringlet
