// Peers: this node as a part of a ring of several. Hears the others' requests, brings them what they have missed, and goes on with what
// one of them has left half done.
//
// Made when the node first takes part, on shard 0's executor, as all calls of this. A request of a peer is answered by the coordinator of the
// shard that it arrives on; what is Traffic::control goes to the catalog, and what has a route (core/peer/peer_router.h) to its service.
#pragma once

#include <memory>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/membership/cleanups.h"
#include "core/membership/copy_keeper.h"
#include "core/membership/fence.h"
#include "core/membership/repairs.h"
#include "core/membership/replica_filler.h"
#include "core/peer/peer_router.h"
#include "core/replication/coordinator.h"
#include "core/replication/repair/hint_sender.h"
#include "core/replication/ring_member.h"
#include "core/storage/metadata/store_timer.h"

namespace ringlet {

class Peers final : public PeerService {
 public:
  using Coordinators = std::vector<std::unique_ptr<Coordinator>>;
  Peers(const HistoryGuard::Parts& parts, Shards& shards, const Coordinators& coordinators, const PeerRouter& router,
        std::function<bool()> is_restoring, const NodeInfo& own, PaxosMedium paxos, TimeService& time)
      : env_(parts.env),
        shards_(shards),
        coordinators_(coordinators),
        catalog_(parts.catalog),
        local_(parts.local),
        router_(router),
        member_(env_, own, paxos, local_.reserve(), disk_timer_of(local_), catalog_),
        fence_(parts, member_, time),
        is_restoring_(std::move(is_restoring)),
        cleanups_(env_, local_, catalog_, shards, is_restoring_, member_),
        watch_(env_.clock, seconds(1), [this] { return watch(); }) {}

  void observe_copies(CopyObserver observer) { member_.before_copy = std::move(observer); }
  Task<Status> take_part(RingRef ring);  // or in a newer version of it. REQUIRES: this node is in it
  // The last run did not end in order: hints that were not on the medium yet are lost, and writes that the node's own copy had not taken.
  void suspect_missed_writes();
  Task<void> stop();  // stops the network. REQUIRES: no request of a client is under way any more
  Task<void> join();
  const Hints& hints() const { return member_.hints; }
  Repairs* repairs() { return repairs_.get(); }  // null: not yet taking part
  Cleanups& cleanups() { return cleanups_; }
  Fence& fence() { return fence_; }

  Task<Bytes> answer(PeerRequest request) override;
  ByteSemaphore* large_messages() override { return &member_.large_messages; }

 private:
  Task<void> watch();
  Task<Bytes> hear_raft(ShardId here, PeerRequest request);
  Task<Bytes> report_copy();
  Task<void> ask_for_repairs();
  void note_unhinted_write();

  Env& env_;
  Shards& shards_;
  const Coordinators& coordinators_;
  Catalog& catalog_;
  LocalStore& local_;
  const PeerRouter& router_;
  RingMember member_;
  Fence fence_;
  const std::function<bool()> is_restoring_;
  Cleanups cleanups_;
  std::unique_ptr<Repairs> repairs_;
  std::unique_ptr<CatchUp> catch_up_;
  std::unique_ptr<CopyKeeper> copies_;
  std::unique_ptr<ReplicaFiller> filler_;
  std::unique_ptr<HintSender> sender_;  // null: not yet taking part
  RingRef ring_;
  Instant ask_for_repairs_at_ = kNever;
  PeriodicTask watch_;
  TaskGroup behind_;
};

}  // namespace ringlet
