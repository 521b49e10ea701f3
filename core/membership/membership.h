// Membership: how this node becomes and stays a member of its ring. It owns the parts that exist for that, and runs the join sequence:
//
//   set the clock -> ask for admission -> store the ring's authority -> store the admission -> open the peer port -> catch up
//
// Always holds
//   - each step is durable before the next, so a node that loses power resumes the sequence. A member begins at "open the peer port"
//   - the admission is stored before the node acts on it, because the token may be valid for one node only
// Used on shard 0's executor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/env/service.h"
#include "core/env/task_group.h"
#include "core/membership/ring_entry.h"
#include "core/membership/ring_event.h"
#include "core/replication/coordinator.h"
#include "core/replication/ring_member.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

struct Admission;
class CompactionBudget;
class Formation;
class Invitations;
class LeftBatches;
class MissedNode;
class NodeServices;
class PeerPort;
class Peers;
class TimeService;
class Repairs;
class PeerRouter;
class RingKeeper;
class RingKeys;
class VersionGate;

// The setting in metadata.db that exists once the node has had peers.
inline constexpr const char* kInRingSetting = "in-ring";

class Membership final : public Service {
 public:
  // Everything referenced outlives the Membership.
  struct Parts {
    Env& env;
    LocalStore& local;
    Catalog& catalog;
    NodeInfo& info;  // admission sets its cluster name
    Shards& shards;
    const std::vector<std::unique_ptr<Coordinator>>& coordinators;
    const PeerRouter& router;
    std::function<bool()> is_restoring;
    VersionGate& versions;
    LeftBatches& left_batches;
    NodeServices& services;
    TimeService& time;
    CommitLog& log;
    CompactionBudget& budget;
    CommitLog* periodic_log;   // null unless the log is synced periodically; Paxos then syncs it itself
    std::string seed_address;  // where to look for the ring if no known peer responds; may be empty
    bool is_new_node, stopped_cleanly, is_declared_copy;
    RingListener on_ring_event;
    CopyObserver before_copy;
    const MemberList& members;
    std::function<Task<Status>()>
        create_administrator;  // if the node has a password for one, and the ring has no roles
  };
  Membership(Parts parts, RingEntry entry);
  ~Membership() override;

  Task<Status> start() override;  // Errc::config if this node has left its ring
  Task<void> stop() override;     // also cancels join_ring()
  Task<Status> join() override;

  // Runs the join sequence, and returns when this node may serve clients. A lone node that was not told to join returns at once.
  // `token` is used only if the node has not been admitted yet. Errc::cancelled after stop().
  // Errc::stale_ring: stop the node and start it again (formation.h).
  Task<Status> join_ring(PeerPort& port, std::string token);
  void cancel_join();
  // Whether join_ring() has to wait for the nodes of --members.
  bool is_forming() const;
  bool has_member_list() const { return !parts_.members.names.empty(); }
  // Lets other nodes connect, and makes invitations possible. join_ring() does this itself, except on a lone node.
  Task<Status> open_peer_port(PeerPort& port);
  // The last step of the sequence. Errc::config if the node was removed or its data is too old; Errc::timeout if no schema arrived.
  Task<Status> wait_for_schema(Instant deadline);

  // Steps that Formation takes.
  Status listen(PeerPort& port);  // later calls do nothing
  Task<Status> found_ring(CatalogCommand first);
  Task<Status> accept_admission(PeerPort& port, std::string through, Admission admission);

  // Answers the peers of `ring`, or moves on to this newer version of it. REQUIRES: the ring lists this node.
  Task<Status> take_part(RingRef ring);
  // A committed change is in force on every shard.
  Task<void> catalog_changed(const CatalogState& before, const CatalogState& after);
  Task<void> wait_until_peers_have_change();  // for at most two seconds
  // Responds to a node that is not in the ring, whose ID is unproven, with a rejection or nothing. From any shard's executor.
  Task<Bytes> reject_outsider(PeerRequest request);

  const RingEntry& entry() const { return entry_; }
  RingNode own_node() const;  // as it asks to be admitted, without tokens
  bool is_alone() const { return peers_ == nullptr; }
  bool is_cut_off(ShardId shard) const;    // from all of its peers; on that shard's executor
  Peers* peers() { return peers_.get(); }  // null: the node is alone
  Repairs* repairs();                      // null: the node is alone
  RingKeeper& ring_keeper() { return *ring_keeper_; }
  Formation& formation() { return *formation_; }
  RingKeys& keys() { return *keys_; }
  MissedNode& missed_node() { return *missed_node_; }
  Invitations& invitations() { return *invitations_; }

 private:
  Replicas* replicas() { return parts_.coordinators.front()->replicas(); }
  Task<Status> follow_ring(RingRef ring);
  Task<Status> take_part_in_admitting_ring();
  void note_progress();

  // join_sequence.cc
  Task<Status> run_join_sequence(PeerPort& port, std::string token);
  Task<Status> get_admitted(PeerPort& port, std::string token);
  Task<Result<Admission>> ask_until_admitted(PeerPort& port, std::string token);

  const Parts parts_;
  RingEntry entry_;
  std::unique_ptr<Peers> peers_;
  std::unique_ptr<RingKeeper> ring_keeper_;
  std::unique_ptr<MissedNode> missed_node_;
  std::unique_ptr<RingKeys> keys_;
  std::unique_ptr<Invitations> invitations_;
  std::unique_ptr<Formation> formation_;
  SchemaVersion version_in_force_;  // on every shard
  uint64_t progress_count_ = 0;     // counts the notifications of progress_, so that a waiter that was busy misses none
  Event progress_;                  // something that the join sequence waits for may have happened
  bool is_stopped_ = false, is_listening_ = false;
  TaskGroup joining_;
};

}  // namespace ringlet
