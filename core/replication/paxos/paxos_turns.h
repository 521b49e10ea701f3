// PaxosTurns: how one request gets to change a partition alone, or to read it between two changes, though several nodes hold it.
//
//   for (;;) {                                                 // until nobody comes between
//     if (co_await turns.begin()) break;                       // an earlier round of this loop has done it after all
//     ... take_rows(), or read at turns.read_level(); judge, stamp with turns.stamp() or later ...
//     if (!co_await turns.propose(update)) continue;           // empty: nothing is to change
//     co_await turns.commit(level); break;
//   }
//
// All who want the same partition wait for each other at one of its replicas. Where that one does not answer, they overtake each other, and try
// again after pauses.
//
// Always holds
//   - what propose() has said true to is the next change after what was read: all conditional writes and serial reads of a partition have
//     one order, and each sees the one before it
//   - a proposal of somebody who failed is finished by whoever comes next
//   - whether this request's own proposal was decided is found out; where that is impossible, the error says so
#pragma once

#include "core/replication/replicated_write.h"

namespace ringlet {

class PaxosTurns {
 public:
  // `partition` names it, and is empty. `serial`: SERIAL or LOCAL_SERIAL. The context must outlive this.
  PaxosTurns(Replicas& replicas, Mutation partition, Consistency serial, std::optional<int64_t> client_default,
             const RequestContext& context);
  ~PaxosTurns();

  void expect_update(size_t bytes) { update_bytes_ = bytes; }  // before begin(), which reserves memory for a large one
  Task<Status> wait_in_line();                                 // optional: begin() calls it otherwise
  // Until more than half of the replicas have promised this request its turn, and nothing is in flight any more. True: what it had
  // proposed before has been decided meanwhile, and is written. The acceptors return the rows of `read` with their promises.
  Task<Result<bool>> begin(const ReadRange* read = nullptr);
  // None if the rows are large, differ between the acceptors or may be out of date.
  std::optional<FragmentPage> take_rows() { return std::exchange(rows_, std::nullopt); }
  paxos::Ballot ballot() const { return ballot_; }    // of the next propose()
  paxos::Ballot decided() const { return decided_; }  // after begin() gave true: the ballot() of that proposal
  Timestamp stamp() const { return stamp_; }
  Consistency read_level() const;

  Task<Result<bool>> propose(Mutation update);  // false: somebody else came between; begin() again
  Task<Status> commit(Consistency level);       // writes what was decided; an error does not undo it

  // An error as a client may hear it: not that nothing was done, where something may have been.
  std::unexpected<Error> failed(Error error) const;
  std::unexpected<Error> give_up(uint32_t received, std::string detail, bool outcome_unknown = false) const;

 private:
  struct Round;
  using RoundRef = std::shared_ptr<Round>;
  struct Place {  // in the line of who wants this partition
    PlacementRef placement;
    NodeIndex keeper;
    paxos::Proposal who;
  };
  static Task<void> leave(Replicas& replicas, Place place);
  Status update_placement();
  size_t expected_bytes() const;
  Task<Status> admit(size_t bytes);
  Quorum acceptors(const ReplicaNodes& nodes) const {
    return Quorum::of_acceptors(serial_, *placement_, nodes, replicas_.data_center());
  }
  static paxos::Proposal take_proposal(const RoundRef& round);
  static Task<void> ask_one(Replicas& replicas, RoundRef round, NodeIndex from);
  Task<Result<RoundRef>> ask(paxos::Request request);
  Task<void> wait_for_stragglers(Round& round) const;
  paxos::Request prepare_request(const ReadRange* read) const;
  Task<Status> write(paxos::Proposal proposal, Consistency level);
  Task<Status> pause();
  Task<Result<bool>> finish(paxos::Proposal proposal, bool is_decided);
  Result<bool> look_for_own();
  std::unexpected<Error> too_few(const Round& round) const;
  uint32_t required() const { return replicas_needed(serial_, placement_->factors().total); }

  Replicas& replicas_;
  PlacementRef placement_;      // of this turn
  std::optional<Place> place_;  // none: it has asked nobody yet, or there is nobody to ask
  const Mutation partition_;
  const Consistency serial_;
  const std::optional<int64_t> client_default_;
  const RequestContext& context_;
  const Instant deadline_;

  size_t update_bytes_ = 0;
  ByteSemaphore::Permit permit_;    // for large rows and proposals (replication_load.h); nested reads share its owner
  paxos::Ballot ballot_, highest_;  // of this turn; that was heard of
  paxos::Ballot decided_;           // under which the partition's last change was proposed first
  paxos::Ballot decided_before_;    // the same, as it was when this request proposed
  Timestamp stamp_{0};
  std::optional<FragmentPage> rows_;
  bool asks_all_ = false;  // a quorum was not enough in an earlier round
  paxos::Proposal own_;
  std::vector<paxos::Ballot> open_;  // of this request's proposals that a replica may have accepted
  int overtaken_ = 0;
};

// A page of one partition between two of its changes; no change after it will seem to have been before.
Task<Result<ReplicaPage>> read_serial_page(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes,
                                           Consistency serial, const PageCommand& command,
                                           const RequestContext& context);

inline bool is_serial(Consistency level) { return level == Consistency::serial || level == Consistency::local_serial; }

}  // namespace ringlet
