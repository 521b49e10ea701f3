// Healer: makes this node's copy of a replicated table whole again, without an operator. It scrubs the files that were found corrupt, and
// fills the gaps that scrubs and holes in the log have left (core/replication/repair/gap_fill.h).
//
// Always holds
//   - a gap is filled only when its table has no corrupt file left, and when all requests that were in flight at the loss have ended
//   - whatever the peers could not make certain is stored as a loss, which health reports, before the gap shrinks
//   - a table that cannot be healed keeps no other one waiting
// On shard 0's executor.
#pragma once

#include "core/membership/membership.h"
#include "core/node/startup/foreign_files.h"
#include "core/node/startup/known_damage.h"
#include "core/node/startup/known_gaps.h"
#include "core/replication/coordinator.h"
#include "core/replication/range_transfer.h"

namespace ringlet {

class Healer final : public PeriodicService {
 public:
  struct Parts {
    Env& env;
    LocalStore& local;
    Catalog& catalog;
    CommitLog& log;
    Shards& shards;
    Membership& membership;
    Coordinator& coordinator;  // of shard 0
    ForeignFiles& foreign_files;
    KnownDamage& damage;
    KnownGaps& gaps;
  };
  explicit Healer(Parts parts);

  struct Progress {
    std::vector<std::string> gaps;  // the names of their tables
    std::string problem;            // of the last attempt, if it failed
  };
  Progress progress() const;

  // For snapshots and backups. Returns true when those of the tables that have other replicas are whole, and false once an attempt
  // has failed, or after 45 seconds.
  Task<bool> wait_until_healed(std::vector<TableRef> tables);
  // For a backup that has met corruption in its snapshot. Looks for the corrupt files, and returns true if there were any and all is whole now.
  Task<bool> verify_and_heal(std::vector<TableRef> tables);

  Task<void> stop() override;
  Task<Status> join() override;

 private:
  class Fill;

  Task<void> run() override;
  Task<std::set<TableId>> tables_to_scrub();
  Task<Status> scrub(TableId table);
  Task<Status> heal(TableId table);
  Task<void> begin_trusting_arrivals();
  void note_gap(const TableId& table);
  std::string name_of(const TableId& table) const;

  const Parts parts_;
  RangeTransfer transfer_;
  std::optional<Seconds> arrivals_since_;  // core/storage/metadata/arrivals.h is complete from then on
  std::string problem_;
  Duration retry_after_{};
  Instant store_at_{};
  bool has_filled_ = false;  // since the log last said that all is whole
};

}  // namespace ringlet
