// RingSnapshots: snapshots and restores on every node of the ring at once. The node that is asked leads; each does its own part with its own
// files (snapshots.h). A node that is alone is the only one that is asked.
//
//   take      all nodes begin at one moment: whatever was acknowledged before is in the snapshot
//   restore   every node checks and copies its files, and nobody sees anything; when all have, all commit. Rows that belong to other nodes than when
//             the snapshot was taken are brought to those, and the live replicas then exchange what they lack
// Always holds
//   - a restore that has begun to commit comes to its end: who was away, or lost power, does its part when it is back, the node that leads too.
//     Before that, any node's "no" ends it for all, and nothing has changed
//   - who copies and hears nothing more of the node that leads gives up by itself
// On shard 0's executor, but for answer().
#pragma once

#include <memory>

#include "core/env/task_group.h"
#include "core/replication/range_transfer.h"
#include "core/replication/rules/node_info.h"
#include "core/snapshot/ring_work.h"

namespace ringlet {

struct SnapshotOnNode {
  enum class State : uint8_t { whole, damaged, missing, silent };
  std::string address;
  State state = State::whole;
  std::string why;  // damaged or silent, or not taken
};
struct SnapshotOfRing {
  SnapshotSummary all;  // of all nodes together
  std::vector<SnapshotOnNode> nodes;
  std::vector<SnapshotSummary> parts;  // for gaps_of()
};
struct RestoredRing {
  RestoreReport report;                // of all nodes together
  std::vector<std::string> waits_for;  // nodes that do their part when they are back
  std::vector<std::string> gaps;       // rows that no part has, in words
};

// What each node has, by its address; put together by name. Pure.
using SnapshotsByNode = std::vector<std::pair<std::string, Result<std::vector<SnapshotSummary>>>>;
std::vector<SnapshotOfRing> snapshots_of_ring(const SnapshotsByNode& by_node);

// Adds the counts to those of the same table. `all` is in the order of the names.
void add_snapshot_table(const SnapshotTable& table, std::vector<SnapshotTable>& all);

// The job that a restore belongs to (core/features/backup). Without one, the coordinator alone decides to commit.
struct RestoreOwner {
  Uuid job;
  const std::atomic<bool>* is_cancelled = nullptr;  // outlives the call of restore()
  // Awaited when every node has copied its files. It stores the request durably, or ends the restore with its error.
  std::function<Task<Status>(RestoreRequest)> decide;
};

class RingSnapshots final : public PeerService {
 public:
  struct Parts {  // all outlive it
    Env& env;
    LocalStore& local;
    Catalog& catalog;
    Snapshots& snapshots;
    const NodeInfo& info;
    std::function<Replicas*()> replicas;                              // null: the node is alone
    std::function<void(const TableId&, const std::string&)> is_kept;  // CatalogApplier::note_snapshot()
    std::function<void(const TableId&)> wants_repair;                 // soon
    std::function<Task<void>(TableId)>
        was_handed_over;  // its owners have the restored rows that this node does not own
  };
  explicit RingSnapshots(Parts parts) : parts_(std::move(parts)), home_(*Executor::current()) {}
  Task<Status> begin();  // goes on with a restore that was under way when the node stopped

  // Errors are those of Snapshots, of the node that has it. Some nodes may lack it in the end: the answer says so.
  Task<Result<SnapshotOfRing>> take(std::string name, TableScope scope);
  // What the node has just kept before a statement takes it away, the others keep under the same name.
  Task<void> keep_everywhere(std::string name, TableScope scope);
  // Snapshots::estimate_loss() of all nodes that respond, with each row counted once.
  Task<LossEstimate> estimate_loss(TableScope scope, RetentionLimits limits);
  // What the snapshot lacks of the requested tables. An error if that forbids the restore. `known`: the result of a recent list().
  Task<Result<SnapshotGaps>> check_coverage(const RestoreRequest& request, const SnapshotOfRing* known = nullptr);
  // This node was away then, and has just heard of the loss: it adds its part to the snapshots that others have of these tables, which
  // `before` had. Returns the tables that are not kept so.
  Task<std::vector<TableRef>> keep_as_others(std::vector<TableRef> lost, SchemaRef before);
  // The same for a column that `table` of `before` has, and that was dropped at `dropped_at`. False: this node has no part of such a snapshot.
  Task<bool> keep_columns_as_others(TableRef table, SchemaRef before, Timestamp dropped_at);
  Task<Result<std::vector<SnapshotOfRing>>> list();
  // Which nodes did not answer, and still have it.
  Task<Result<std::vector<std::string>>> remove(std::string name);
  // Errc::unavailable: a node does not answer, and the request is not `incomplete`.
  // A request with `of_ring` is one that its owner has decided to commit, and is continued.
  Task<Result<RestoredRing>> restore(RestoreRequest request, std::optional<RestoreOwner> owner = {});
  // Rejects what cannot succeed, and names the snapshot of what is replaced.
  Task<Status> check_restore(RestoreRequest& request);

  struct Unowned {  // a running restore without a job
    std::string snapshot;
    bool is_coordinator = false, is_committing = false;
  };
  std::optional<Unowned> unowned_restore() const;
  void cancel_unowned_restore();  // REQUIRES: this node coordinates it, and it is not committing
  void give_up_part();            // this node's, unless it was told to commit

  struct Progress {
    std::string address, step;
    double done = 0;
    NodeId node{};
  };
  std::vector<Progress> progress() const;                     // of a restore that this node leads; none: there is none
  bool is_restoring() const { return own_ && !own_->ended; }  // here, whoever leads
  // The snapshot that gets what the running restore replaces; "": there is none.
  std::string replaced_snapshot() const { return is_restoring() ? own_->asked.request.kept_as : std::string(); }
  bool is_committing() const { return is_restoring() && own_->asked.stage == RestorePart::Stage::commit; }

  Task<Bytes> answer(PeerRequest request) override;
  void stop();  // before Snapshots::stop(), which waits for this
  Task<void> join() { return running_.join(); }

 private:
  static constexpr Duration kAnswerWithin = seconds(10);
  using Stage = RestorePart::Stage;
  struct Heard {
    RingNode node;
    Result<RingAnswer> answer = fail(Errc::unavailable, "");  // an error: of the way to it
  };
  struct Follower {  // of a restore that this node leads
    RingNode node;
    PartState state{};
    std::optional<Error> problem{};  // the last answer was one, or there was none
    bool is_silent = false;
  };
  struct Led {
    explicit Led(RestoreRequest what) : request(std::move(what)) {}
    RestoreRequest request;
    std::vector<Follower> followers;
    bool refused = false;  // by one of them, before anybody has committed; or another restore has taken its place
    SnapshotGaps gaps;
    bool ended = false;
    std::optional<RestoreOwner> owner{};
    bool is_decided = false;  // to commit
    std::atomic<bool> is_cancelled = false;
    const std::atomic<bool>& cancel_flag() const { return owner ? *owner->is_cancelled : is_cancelled; }
  };
  struct OwnPart {  // in a restore that some node leads
    OwnPart(RestorePart what, Instant when) : asked(std::move(what)), heard(when) {}
    RestorePart asked;
    Instant heard;
    PartState state{};
    std::optional<Error> failed{};
    bool ended = false;
    std::atomic<bool> is_given_up = false;
    Event news{};
  };

  Task<std::vector<RingNode>> nodes();
  Task<std::vector<Heard>> ask_all(RingQuestion question, Duration patience);
  Task<void> ask_one(const RingQuestion& question, Instant deadline, Heard& heard);
  Task<Result<RingAnswer>> ask(const RingNode& node, const RingQuestion& question, Instant deadline);
  Task<RingAnswer> carry_out(RingQuestion question);
  Task<RingAnswer> take_here(TakeSnapshot take);
  void note_columns_kept(const TableScope& scope);

  Task<Result<RestoredRing>> restore_alone(Led& led);
  Task<void> fill_replicas(RestoreReport& report);
  Task<Status> decide(Led& led);
  Task<void> add_followers(Led& led);
  Task<Status> copy_everywhere(Led& led);
  Task<void> commit_everywhere(std::shared_ptr<Led> led);
  Task<void> bring_to(Stage stage, Led& led, Follower& follower);
  RestoredRing told(const Led& led) const;
  static bool is_at_work(const Led& led);
  static bool does_without(const Led& led, const Follower& follower);

  RingAnswer take_part(RestorePart asked);
  Task<void> restore_here();
  Task<Status> wait_for_others();
  Task<void> hand_over(RestoreReport& report);

  Parts parts_;
  Executor& home_;
  std::shared_ptr<Led> led_;  // the last one, when it has ended
  std::unique_ptr<OwnPart> own_;
  // The tables of the latest column snapshots, and when those were taken. Only a shortcut: without an entry the node asks its peers.
  std::map<TableId, std::pair<SchemaVersion, Instant>> columns_kept_;
  RangeTransfer transfer_;
  bool stopping_ = false;
  Event news_, stopped_;
  TaskGroup running_;
};

}  // namespace ringlet
