// CopyKeeper: this node's part in a ring of two data nodes and a witness. It watches its partner, marks it stale when it fails, and sends
// it what it missed when it is back (catch_up.h). core/replication/rules/current_copies.h has the rules.
//
// Always holds
//   - each command is planned against the catalog version in which its ring was the newest
//   - what was sent to the partner counts only for the version of the ring under which it was sent
// It sleeps in other rings. Used on shard 0's executor.
#pragma once

#include "core/catalog/catalog.h"
#include "core/membership/catch_up.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {

class CopyKeeper {
 public:
  CopyKeeper(Env& env, Catalog& catalog, Replicas& replicas, Repairs& repairs, CatchUp& catch_up);

  void start() { task_.start(PeriodicTask::FirstRun::now); }
  void ring_changed();  // every shard has it
  void stop();
  Task<void> join();

 private:
  Task<void> run();
  Task<PairFacts> observe(const Ring& ring, NodeId partner);
  Task<void> propose(RingRef ring, std::vector<CatalogChange> changes);
  Task<void> catch_partner_up(RingRef ring, NodeIndex partner);
  Task<void> give_leadership_away(const Ring& ring);

  Env& env_;
  Catalog& catalog_;
  Replicas& replicas_;
  Repairs& repairs_;
  CatchUp& catch_up_;
  RingRef ring_;  // the newest that every shard has
  Instant ready_at_ = kNever, hand_over_at_ = kNever, send_again_at_{};
  bool partner_has_served_ = false;
  struct Progress {
    RingVersion ring{};
    bool is_complete = false, has_warned = false;
  };
  Progress sent_;
  PeriodicTask task_;
  TaskGroup sending_;
};

}  // namespace ringlet
