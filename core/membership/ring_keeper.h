// RingKeeper: this node's part in changes of its ring. Whoever was invited is let in here; the node that leads the catalog takes the next
// step for who comes or leaves (core/replication/rules/ring_plan.h); and where that is this node, or a dead one that this node acts for, it brings the
// data to those who will own it (range_transfer.h).
//
// Always holds
//   - all that a change needs to go on is in the catalog: whoever leads after a crash goes on with it
//   - a change counts as done only when the votes have followed it
//   - each second every other node is greeted, so that all know who answers
//   - drivers hear that a node has come or is up only when that node has just said that it serves clients
//   - the ring has each node where that says it is: who was started at another address changes its own entry, and where that node
//     cannot reach the leader, a node that has its word does
//   - who was started from an older copy of its data directory (core/replication/generations.h) replaces itself: nobody reads there until the
//     node has fetched what the others hold
// On shard 0's executor, which owns the catalog. A node that is alone does nothing of it until it lets somebody in.
#pragma once

#include "core/catalog/catalog.h"
#include "core/catalog/member_names.h"
#include "core/env/disk_pace.h"
#include "core/env/periodic_task.h"
#include "core/membership/data_safety.h"
#include "core/membership/name_search.h"
#include "core/membership/ring_event.h"
#include "core/membership/voter_absence.h"
#include "core/peer/admission.h"
#include "core/query/disk_usage.h"
#include "core/replication/range_transfer.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

// The code of the reminder that an automatic replacement leaves.
inline constexpr const char* kMemberReplaced = "member_replaced";

class RingKeeper {
 public:
  // `through`: where this node once came into the ring, or has to look for it now that it finds nobody; may be empty.
  // `secret`: the fingerprint of this node's ring secret, or empty.
  RingKeeper(Env& env, LocalStore& local, Catalog& catalog, const NodeInfo& info, std::string through,
             RingListener listener, Bytes secret)
      : env_(env),
        local_(local),
        catalog_(catalog),
        info_(info),
        through_(std::move(through)),
        listener_(std::move(listener)),
        secret_(std::move(secret)),
        absence_(env.clock, local),
        dice_(env.rng.stream("ring")),
        task_(env.clock, PeriodicTask::kOnDemand, [this] { return run(); }) {}

  // What entitles a node to join: a token, or the ring's secret.
  struct Permit {
    std::optional<NodeId> replaced = {};  // by its token
    bool has_secret = false;
    bool only_checks = false;                       // whether the node could replace its former self (readmission.h)
    std::set<NodeId> approved = {};                 // see plan_return()
    std::function<Replications()> unrepaired = {};  // see RingState
  };
  // Puts a node into the ring: without tokens, or in the place of a member that has lost its data. Returns the ring as it is then.
  Task<Result<RingRef>> let_in(AskEntry entry, Permit permit);
  bool has_member_named(const std::string& name, uint16_t peer_port) const;
  // Whose place an invitation may promise, by address or id: it is in the ring, and does not answer.
  Task<Result<NodeId>> find_lost(std::string which);
  // Errc::invalid if that node cannot be replaced, or stores the last replica of any rows. `unrepaired`: see RingState.
  Task<Status> check_replacement_is_lossless(std::string which, Replications unrepaired);
  // If that node is down and has the only current copy, makes its partner current instead (core/replication/rules/current_copies.h).
  // If a replacement waits for it, lets that finish without it (stalled_replacement.h).
  Task<Status> accept_loss_of(std::string which);
  // A guest was refused. Who was at its address has lost its data, perhaps: what to do then, for both sides; empty: nobody was.
  std::string note_refused(const RingNode& guest);

  void use(GuestNet& net);  // to resolve names, and to reach nodes that are not in this ring
  // False only if this node knows that its ring expects no member where the asking node is.
  bool may_miss(const AskMissed& asked) const;

  // Called when this node, started from an old copy of its directory, has told the ring that it is fetching the missing rows.
  void on_fetching(std::function<void()> listener) { on_fetching_ = std::move(listener); }

  // Called when a peer answers for the first time since this node started, or since the peer was down.
  void on_return(std::function<Task<void>(NodeId)> listener) { on_return_ = std::move(listener); }

  // Called when a different node turns up in the place of a member that is down.
  void on_stranger(std::function<void()> listener) { on_stranger_ = std::move(listener); }

  // A leaving node waits while this returns true: it has rows of a former replication, which its transfer would not send.
  void stay_while(std::function<bool()> must_stay) { must_stay_ = std::move(must_stay); }

  void set_serves_clients(bool serves);  // at first this node does not; its peers tell their drivers
  // While it has stepped aside, the node counts as serving no clients (core/node/upkeep/disk_failover.h). Any thread may read the flag.
  void step_aside(bool is_aside);
  const std::atomic<bool>& has_stepped_aside() const { return has_stepped_aside_; }

  // This node begins to leave; or another one, by its address or id, which does not answer any more. Dead nodes go together:
  // the data of one may have to be read from another, or brought there.
  // Removing the last replica of any rows is Errc::invalid without `accept_data_loss`. `unrepaired`: see RingState.
  Task<Status> let_go(std::string which, bool accept_data_loss, Replications unrepaired);

  // This node takes part in the catalog's ring, or in a newer version of it.
  void ring_changed(RingRef ring, Replicas& replicas);
  void stop();
  Task<void> join();  // once the catalog has stopped, which ends what waits for it

  RingNode own_entry() const;  // as the first node of a ring
  ListedMember own_listing() const;
  const RingRef& ring() const { return ring_; }  // null: this node is alone
  const RangeTransfer& transfer() const { return transfer_; }
  struct Sight {
    bool answers = true;
    Timestamp since{0};    // 0: since this node runs
    Instant changed_at{};  // the same moment by the monotonic clock
    bool is_logged_as_down = false;
    bool has_lost_data = false;  // another node is at its address, or asks there to be let in
    int64_t clock_ahead_s = 0;   // of this node's
    bool is_full = false;        // its disk: it cannot write
    double progress = 0;         // of its transfer, 0 to 1
    DiskPace pace{};             // of its disk, as of its last heartbeat
  };
  Sight sight_of(const NodeId& node) const;
  RingState state_of(RingRef ring, Replications unrepaired) const;  // as this node sees it now
  const Hints* hints() const { return replicas_ == nullptr ? nullptr : &replicas_->member().hints; }  // null: alone
  bool is_alone() const { return replicas_ == nullptr; }
  bool was_let_go() const { return replicas_ != nullptr && replicas_->member().was_let_go; }

 private:
  Task<void> run();
  Task<void> greet_all(const Ring& ring);
  void show_disks();
  NodeSet who_answers(const Ring& ring) const;
  bool waits_for_votes(const Ring& ring) const;
  void record_absences();
  NodeSet long_dead(const Ring& ring) const;
  const RingNode* find_node(const Ring& ring, const std::string& which) const;  // by address, ID or name
  Result<std::optional<NodeId>> choose_replaced(const RingRef& ring, const AskEntry& entry, const Permit& permit) const;
  Status check_secret(const RingRef& ring, const AskEntry& entry) const;
  Result<CatalogCommand> plan_admission(const RingRef& ring, const AskEntry& entry, const Permit& permit) const;
  Task<void> refresh_health();
  void search_by_name(const Ring& ring);
  std::vector<std::string> resolved_addresses(const NodeId& node) const;
  bool is_expected_at(const RingNode& node, const std::string& address) const;
  Task<void> list_own_name();
  void look_elsewhere(const Ring& ring);
  void look_where_told(const Ring& ring, const NodeId& missed);
  std::optional<RingNode> find_moved(const Ring& ring) const;
  Result<CatalogCommand> put_in_place(const Ring& ring, const RingNode& moved);
  Task<void> tell_place(RingRef ring, RingNode moved);
  Task<void> replace_self(RingRef ring);
  void tell_of_changes(const RingRef& before);
  Task<Duration> lead(RingRef ring);                    // returns when to look again
  Task<bool> has_heard(NodeId node, const Ring& ring);  // of this version
  bool has_to_bring(const Ring& ring) const;
  Task<void> bring(RingRef ring);
  Task<void> greet(NodeId node);
  void note_lost(const RingNode& node);
  Task<void> tell_stranger(NodeId missed, std::string address);
  Status replace(const RingRef& ring, const NodeId& lost, RingNode& guest, CatalogCommand& command) const;
  Status make_way(const Ring& ring, const RingNode& changing, CatalogCommand& command) const;
  Status check_stalls_nothing(const RingState& state, const NodeId& node) const;  // see stalled_replacement.h
  bool is_another_down(const Ring& ring, const NodeId& beside) const;
  void tell(RingEvent::What what, const RingNode& node);
  void tell_of_service(const RingNode& node, bool serves);

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  const NodeInfo& info_;
  const std::string through_;
  const RingListener listener_;
  const Bytes secret_;
  RangeTransfer transfer_;
  VoterAbsence absence_;
  const std::unique_ptr<Rng> dice_;
  Replicas* replicas_ = nullptr;  // null: this node is alone
  RingRef ring_;                  // the newest that is in force here
  std::map<NodeId, Sight> sights_;
  enum class Told : uint8_t { up, down, nothing };
  std::map<NodeId, Told> told_;  // what drivers know of nodes that have their place; at a start: up
  bool serves_clients_ = false;
  std::atomic<bool> has_stepped_aside_{false};
  DiskUsage disk_usage_;
  GuestNet* guests_ = nullptr;
  std::optional<NameSearch> names_;
  std::map<std::string, Instant> tell_again_;  // the strangers at these addresses
  SchemaVersion listed_at_;                    // the catalog in which this node last found its name and secret
  bool bringing_ = false;
  bool placing_ = false, told_of_conflict_ = false;  // of an entry
  std::optional<Instant> alone_since_;               // no majority answers
  std::function<void()> on_fetching_, on_stranger_;
  std::function<bool()> must_stay_;
  std::function<Task<void>(NodeId)> on_return_;
  std::set<NodeId> returned_;
  PeriodicTask task_;
  TaskGroup running_;
};

}  // namespace ringlet
