// Catalog: the schema, the roles and the nodes of the ring, changed by commands one after the other.
//
//   propose -> the ring's log (raft.h) -> committed -> applied here -> carried out on this node's shards
//
// Always holds
//   - a command is applied when it is committed, never before, and is stored in the transaction that says so
//   - each shard holds its own reference to the newest schema (Shard::schema), set before a proposal returns
//   - where a crash comes before a change is carried out, the start does it
// A node that is alone is a ring with one voter: what it proposes is committed, applied and stored in one transaction.
// The executor that it was opened on owns it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>

#include "core/catalog/applied_commands.h"
#include "core/catalog/catalog_history.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/env/task_group.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

// May change a message of Raft as it leaves or arrives. False drops it.
class RaftFilter {
 public:
  virtual bool before_send(const NodeId& to, const CatalogState& state, raft::Message& message) = 0;
  virtual bool after_receive(raft::Message& message) = 0;

 protected:
  ~RaftFilter() = default;
};

// What the peers' statuses say of Raft (core/membership/fence.h).
enum class RaftCalm : uint8_t {
  busy,
  settled,  // this node agrees with its leader, or as the leader with every member
  calm,     // and has done so for some seconds, in which all peers have responded
};

class Catalog {
 public:
  // Carries a change out on this node: tables made and dropped on every shard, and the snapshot handed to each. The command is durable,
  // so this cannot fail: what the medium does not take is done later, and the operator told.
  using CarryOut = std::function<Task<void>(CatalogState before, CatalogState after)>;

  // Loads what is stored. The first start has an empty schema, and a ring of its own or none: then others take it into theirs.
  enum class FirstStart { own_ring, joining };
  static Task<Result<std::unique_ptr<Catalog>>> open(Env& env, LocalStore& local, NodeId self,
                                                     FirstStart first = FirstStart::own_ring);

  SchemaRef schema() const { return state_.schema; }
  // As of schema()->version, which a change of an entry is planned against.
  CatalogEntriesRef entries() const { return state_.entries; }
  Task<RingRef> ring();                                                             // from any executor
  FormatVersion format() const { return format_.load(std::memory_order_acquire); }  // the active one; from any thread
  // An empty catalog that founds a ring starts at this version, and stores it with its first command.
  void found_at(FormatVersion version);
  // Makes an empty catalog that was opened for joining the only voter of a new ring. One transaction stores that and the command.
  Task<Result<SchemaRef>> found(CatalogCommand first);
  // Awaited before a state of a newer format version is stored. If it fails, so does that step of Raft.
  void before_format(std::function<Task<Status>(FormatVersion)> prepare) { before_format_ = std::move(prepare); }
  // `spread` returns once the other nodes that are alive have the change too, or it has waited long enough.
  void on_change(CarryOut carry_out, std::function<Task<void>()> spread = {}) {
    carry_out_ = std::move(carry_out);
    spread_ = std::move(spread);
  }

  // From any executor; resumes there. The new schema, durable and in force on every shard of every node that is alive. Errc::schema_conflict: planned against
  // another version, plan again. Within kCatalogSecondsMax; without a majority of the ring's nodes Errc::unavailable, and nothing is
  // changed, or Errc::timeout, and nobody knows.
  Task<Result<SchemaRef>> propose(CatalogCommand command);

  // --- the ring's other members, on the executor that owns the catalog --------------------------------------------------
  void begin();       // speaks with them over Env::net; a node that is alone sleeps. REQUIRES: on_change()
  Task<void> stop();  // nothing runs behind it any more, and proposals that wait for others end
  Task<Bytes> hear(PeerRequest message);               // from any executor; the answer is a receipt
  Task<Status> change_members(raft::Members members);  // as raft.h says; Errc::unavailable: another node leads
  // Raft messages for other nodes are dropped, as if the network had lost them.
  void send_only_to(std::function<bool(const NodeId&)> may_send) { may_send_ = std::move(may_send); }
  void filter_with(RaftFilter& filter) { filter_ = &filter; }  // it outlives stop()
  Task<Status> erase_history();  // afterwards the directory holds the present state, and nothing of earlier ones
  void rest_by(std::function<RaftCalm()> calm) { calm_ = std::move(calm); }  // is asked at each tick
  bool leads_and_ticks() const;                                              // false while a step hangs on the disk
  bool leads() const { return raft_ && raft_->leads(); }
  std::optional<NodeId> leader() const { return leader_; }
  // Waits until the leader changes or a command is committed, at most until the deadline.
  Task<void> wait_for_news(Instant deadline);
  Task<Status> hand_over(NodeId to) { return take(raft::HandOver{to}); }  // starts a leadership transfer
  const raft::Members& members() const { return members_; }
  bool proposes() const { return !proposals_.empty(); }  // somebody here waits for a change

  // --- for a ring in which a member may have started from an older copy of its directory, on the same executor -----------
  const CatalogHistory& history() const { return history_; }
  void forget_history_before(raft::LogIndex index) { history_.forget_before(index); }
  raft::Term stored_term() const { return stored_term_; }
  raft::Position log_end() const { return log_end_; }
  bool is_current() const { return raft_ && raft_->is_current(); }
  void set_vote_floor(raft::Position floor) { vote_floor_ = floor; }  // see raft.h
  void set_stands_in(bool stands_in) { stands_in_ = stands_in; }      // likewise
  // While there is a reason, nothing is proposed or applied, and proposals fail with it.
  void freeze(std::string reason) { frozen_because_ = std::move(reason); }
  bool is_frozen() const { return !frozen_because_.empty(); }

 private:
  static constexpr const char* kHistorySetting = "catalog-history";
  using Outcome = std::optional<Result<SchemaRef>>;

  Catalog(Env& env, LocalStore& local, NodeId self, FirstStart first);
  Task<Status> wake_raft();
  Task<Status> propose_until_known(const CatalogCommand& command, BytesView entry, const Outcome& outcome);
  void set_state(CatalogState state);
  Task<Status> step(raft::Input input);
  Task<Status> store(const raft::Output& output, const AppliedCommands& applied);
  Task<void> store_snapshot();
  Task<void> carry_out_committed();

  // catalog_peers.cc
  Task<void> keep_time();
  Task<void> store_history();
  Task<Status> take(raft::Input input);
  void post(raft::Outgoing outgoing);
  Task<void> deliver(NodeId to, Bytes message);

  Env& env_;
  LocalStore& local_;
  Executor& owner_;
  const NodeId self_;
  FirstStart first_start_;
  const std::unique_ptr<Rng> dice_;
  CatalogState state_;                               // as of the last command that is committed
  std::atomic<FormatVersion> format_{kFirstFormat};  // of state_, or the founding version while that is empty
  std::function<Task<Status>(FormatVersion)> before_format_;
  uint64_t commands_since_snapshot_ = 0;

  std::unique_ptr<raft::Raft> raft_;  // null: to be made from what is stored
  raft::Ballot ballot_;               // stored, as is
  raft::Checkpoint applied_;
  raft::Members members_;              // the newest, committed or not
  Semaphore steps_{1};                 // of Raft, each stored before the next
  std::map<Uuid, Outcome> proposals_;  // that somebody waits for, by the id in their entry
  std::optional<NodeId> leader_;
  Event news_;  // of proposals, or of who leads

  // These three never show what a failed step did not store.
  CatalogHistory history_;
  raft::Term stored_term_;
  raft::Position log_end_;
  raft::LogIndex history_stored_through_;  // it is stored about a second later, and not at all on a lone node
  raft::Position vote_floor_ = raft::kVoteForAny;
  bool stands_in_ = false;
  std::string frozen_because_;

  CarryOut carry_out_;
  std::function<Task<void>()> spread_;
  CatalogState in_force_;  // on every shard
  bool is_carrying_out_ = false;
  Semaphore carrying_out_{1};

  std::function<bool(const NodeId&)> may_send_;
  std::function<RaftCalm()> calm_;
  Instant ticked_at_{};
  RaftFilter* filter_ = nullptr;
  bool stopping_ = false;
  Event pace_;        // this node is no longer alone, or stopping_
  size_t heard_ = 0;  // messages that wait for their step
  TaskGroup behind_;
};

}  // namespace ringlet
