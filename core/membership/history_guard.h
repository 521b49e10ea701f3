// HistoryGuard: compares this node's history with what its peers have seen of it, and with their catalogs. The fence carries the messages.
//
// Always holds
//   - an older copy neither votes nor counts toward a quorum until it has caught up. Only if every member responds does it vote, and then
//     only for a log that is as long as all of theirs. If only a learner has such a log, as in a ring of two, that learner is elected
//   - an ordinary restart changes nothing
//   - once two members' catalogs contradict each other, no member that knows it changes its catalog, serves a quorum or purges a
//     tombstone, until an operator chooses a side with `ringlet ring recover`
// Used on shard 0's executor. Nothing here waits but open() and store().
#pragma once

#include "core/catalog/catalog.h"
#include "core/membership/member_status.h"
#include "core/membership/ring_split.h"
#include "core/replication/replicas.h"

namespace ringlet {

class CompactionBudget;

class HistoryGuard {
 public:
  struct Parts {
    Env& env;
    LocalStore& local;
    Catalog& catalog;
    const CommitLog& log;
    CompactionBudget& budget;
    bool is_declared_copy;  // by `serve --restored`
  };
  HistoryGuard(Parts parts, RingMember& member) : parts_(parts), member_(member) {}

  Task<Status> open(const Epoch& epoch);
  void start(Replicas& replicas);
  Task<void> store();  // what has changed, and trims the catalog's history; after a failure the next call tries again

  Sighting own() const;
  MemberStatus status_for(const NodeId& peer) const;
  // Of a member with the same epoch. None: its release sends no status.
  void compare(const NodeId& peer, const std::optional<MemberStatus>& status);
  bool has_compared(const NodeId& peer) const;
  void note_unreachable(const NodeId& peer);
  void note_pause();  // a virtual machine may have resumed from a snapshot
  void note_epoch(const Epoch& epoch);
  void reject_recovery(const Uuid& id) { split_.rejected_recovery = id; }
  void review_votes(bool is_checking);  // with the peers, after a start or a pause

  bool is_copy() const { return was_copy_ || is_catching_up_; }
  const RingSplit& split() const { return split_; }
  std::vector<NodeId> abstaining_peers() const;

 private:
  struct Peer {
    bool has_compared = false, abstains = false;
    raft::Position log_end;
  };

  void apply_split();
  raft::Position floor_for_copy() const;
  bool must_stand_in() const;

  const Parts parts_;
  RingMember& member_;
  Replicas* replicas_ = nullptr;  // null until start()
  std::map<NodeId, Peer> peers_;  // those that respond
  RingSplit split_, stored_split_;
  bool is_storing_ = false;
  bool abstains_ = false, was_copy_ = false, is_catching_up_ = false;
};

}  // namespace ringlet
