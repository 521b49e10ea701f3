// Fence: keeps a node that may be wrong from doing harm. It checks in with every peer periodically (check_in.h), and so learns whether it
// was removed, whether it is a clone, whether the ring was recovered, and what time the ring has. history_guard.h
// judges the rest of those messages.
//
// Always holds
//   - a peer gets no Raft message, heartbeat or request before it has accepted this run, so a clone changes nothing there
//   - the same holds after a time without contact, in which the two catalogs may have diverged
//   - after a restart or a pause nothing is acknowledged and no vote is given until the peers have replied or a second has passed
//   - a survivor stores a new epoch before it shows it, and from then on ignores the lost nodes
//   - a removal is stored, so the node does not serve after a restart without peers. Being a clone lasts for this run only
//   - a recovery does not stop a node whose side has a leader and most of the ring's nodes
// Used on shard 0's executor, except where a function says otherwise. fence_answers.cc has the side that judges the peers.
// fence_status.cc has the pace of check-ins, and what they spare a calm ring: heartbeats of their own, polls of versions, and Raft's ticks.
#pragma once

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/membership/check_in.h"
#include "core/membership/history_guard.h"
#include "core/membership/version_messages.h"
#include "core/replication/peer_fence.h"
#include "core/replication/replicas.h"

namespace ringlet {

// Errc::config, with the reason and the remedy, if the node has learned in an earlier run that it was removed.
Task<Status> check_not_removed(LocalStore& local);

class Fence final : public PeerFence {
 public:
  Fence(const HistoryGuard::Parts& parts, RingMember& member, TimeService& time);

  Task<Status> open();
  void start(Replicas& replicas);
  void stop();
  Task<void> join();

  bool is_open(ShardId shard, const NodeId& peer) const override { return gates_[shard.raw].open.contains(peer); }
  Task<Status> check_in(NodeId peer) override;
  bool was_paused() const override;
  Task<void> await_check(Instant deadline) override;
  bool is_verified_with(ShardId shard, const NodeId& peer) const override {
    return gates_[shard.raw].compared.contains(peer) && !was_paused();
  }
  Task<void> verify_with(NodeId peer, Instant deadline) override;
  Task<void> announce_progress() override;
  bool has_current_status(const NodeId& peer) const override { return current_status(peer) != nullptr; }

  bool is_outnumbered() const override { return is_outnumbered_.load(std::memory_order_relaxed); }
  NodeSet given_up(const Ring& ring) const override;
  void set_outnumbered(bool is_outnumbered) { is_outnumbered_ = is_outnumbered; }

  void report_version(const NodeVersion& own) { own_version_ = &own; }  // it outlives the fence
  std::optional<NodeVersion> version_of(const NodeId& peer) const;      // none without a current status
  bool has_failing_log(const NodeId& peer) const;                       // or this node
  bool cannot_connect_here(const NodeId& peer) const;  // it replies, but its own check-ins do not arrive

  // On any shard's executor: whether a request must go to answer() instead of its usual receiver.
  bool intercepts(ShardId shard, const PeerRequest& request) const;
  Task<Bytes> answer(PeerRequest request);

  // The reply to a node that is no member and may not be who it claims. It is reported only if it was lost, or `is_known`.
  Bytes reject(const NodeId& node, const CheckIn& request, bool is_known);

  const Epoch& epoch() const { return epoch_; }
  const std::string& stop_reason() const { return stop_reason_; }  // with the remedy; empty while this node is a member
  std::vector<std::string> rejections() const;                     // of other processes, in the last hour
  Task<bool> store_removal();  // false unless the node was removed, and the next start will know
  const HistoryGuard& history() const { return history_; }
  // A node that has lately shown that a recovery made two rings of one.
  struct Rival {
    std::string address;
    bool was_recovered = false;  // its side; otherwise this node's was
    Instant seen_at{};
    NodeId node{};
  };
  std::optional<Rival> rival() const;
  // Seconds by which the machines' clocks are ahead of the ring's time, for those that it overrules. By address.
  std::map<std::string, int64_t> overruled_clocks() const;

 private:
  struct Gate {
    std::set<NodeId> open, excluded, compared;
    bool is_stopped = false;
    bool operator==(const Gate&) const = default;
  };
  struct CurrentStatus {
    MemberStatus member;
    std::optional<NodeVersion> version;
  };
  struct Peer {
    bool is_open = false, is_checking = false;
    Instant asked_at{}, compared_at{};  // the first is of the last periodic check-in, or zero to have one sent now
    std::optional<CurrentStatus>
        current;        // from its reply to that, if it had a heartbeat's response; none after any failure
    int failures = 0;   // check-ins in a row without a reply; counted up to 2
    Sighting told{};    // of this node, in the last request
    int unreached = 0;  // check-ins in a row that did not reach its machine; counted up to 2
    std::optional<int64_t> wall_offset_us;  // its machine's clock minus Clock::now(); none while it does not reply
    bool is_clock_trusted = false;
    int one_way_replies = 0;  // in a row since its last own check-in, and the time of the first
    Instant one_way_since{};
    // The process that replied to the request sent at `reached_at`.
    uint64_t run = 0;
    std::string address;
    Instant reached_at{};
    // Another process that has asked in its name since `claimed_at`.
    uint64_t claimant = 0;
    Instant claimed_at{};
    bool is_claim_probed = false;
    std::string clone_address;  // not yet reported to `run`
  };

  Task<void> tick();
  void renew_lease();
  Task<void> check_after_pause();
  Task<void> check_until(NodeId peer, Instant deadline);
  Task<void> check_periodically(NodeId peer);
  Task<Status> ask(NodeId peer, CheckIn::Kind kind, Instant deadline, bool with_heartbeat = false);
  Task<void> take_reply(NodeId peer, const CheckIn& reply);
  Task<void> follow_epoch(NodeId peer, const CheckIn& message);
  Task<void> take_rejection(NodeId peer, const CheckIn& reply);
  bool has_running_majority() const;
  bool may_send_raft(const NodeId& peer) const;
  void compare_histories(const NodeId& peer, const CheckIn& message);
  Task<void> stop_serving(const CheckIn& reply);
  void review_peers();
  Task<void> publish();
  CheckIn own_message(CheckIn::Kind kind, const NodeId& peer) const;
  std::vector<NodeId> peers_to_ask() const;

  // fence_status.cc
  bool is_witness_link(const NodeId& peer) const;
  bool is_due(const NodeId& peer, bool is_calm) const;
  const CurrentStatus* current_status(const NodeId& peer) const;
  void take_heartbeat(const NodeId& peer, const CheckIn& reply);
  Task<void> record_response(NodeId peer, Result<Bytes> response);
  Task<void> add_heartbeat(NodeId peer, Bytes greeting, Instant deadline, CheckIn& reply);
  void count_one_way_reply(const NodeId& peer);
  bool is_settled() const;
  RaftCalm raft_calm();

  // fence_answers.cc
  Task<Bytes> answer_here(const PeerRequest& request);
  Task<bool> is_clone(NodeId node, const CheckIn& request);
  void report(std::string what);

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  RingMember& member_;
  TimeService& time_;
  Replicas* replicas_ = nullptr;  // null until start()
  const uint64_t run_;
  HistoryGuard history_;
  Epoch epoch_;
  Semaphore epoch_change_{1};
  std::map<NodeId, Peer> peers_;
  std::vector<Gate> gates_;  // by shard, each used on its shard's executor
  Semaphore publishing_{1};
  std::atomic<int64_t> lease_end_us_{INT64_MAX};  // by the machine's wall clock, which also counts a suspend
  std::atomic<bool> is_outnumbered_{false};
  Event checked_;
  std::optional<std::pair<NodeId, CheckIn>> deferred_rejection_;  // until the other peers have replied too
  std::optional<Instant> had_leader_at_;
  std::optional<Rival> rival_;
  Instant announce_again_at_{};
  const NodeVersion* own_version_ = nullptr;
  Instant calm_from_ = kNever;
  bool announces_ = false, is_removed_ = false;
  std::string stop_reason_;
  std::map<std::string, Instant> reports_;  // when each was last true
  PeriodicTask task_;
  TaskGroup checks_;
};

}  // namespace ringlet
