// Conditional writes to a replicated partition. Writes to the same rows that wait for the partition on one shard form a group. The first
// one runs Paxos for all: it evaluates each against the rows as its predecessors left them, and proposes their updates as one.
//
// Always holds
//   - a group is closed before its rows are read, so each write sees everything that was acknowledged before it arrived
//   - an evaluation counts only if the proposal that it belongs to is decided. That includes a failed condition and an error
//   - a write is evaluated in a second group only if no proposal with its update can still be decided
// Used only on the shard's executor.
#pragma once

#include <map>

#include "core/replication/replica.h"
#include "core/replication/rules/consistency.h"

namespace ringlet {

class Replicas;

// The statement's side of a conditional write. Both functions may be called several times.
class Condition {
 public:
  virtual Task<Result<ReadAnswer>> read_rows(const ReadCommand& rows, Consistency level) = 0;
  // Returns the update, stamped above `rows` and at least `stamp`; an empty one if the condition fails. Further reads use `level`.
  virtual Task<Result<Mutation>> evaluate(const FragmentPage& rows, Timestamp stamp, Consistency level) = 0;

 protected:
  ~Condition() = default;
};

struct ConditionalWrite {
  Condition& condition;
  const RequestContext& context;
  Mutation partition;  // empty: it names the partition and the table's version
  ReadCommand rows;    // all that the write tests or changes
  Consistency serial, level;
  size_t bound_bytes;  // of its values
  bool may_combine;    // evaluate() reads nothing else, and the update need not be logged by itself
};

class ConditionalWrites {
 public:
  enum class Outcome : uint8_t {
    as_evaluated,  // the last evaluation counts
    applied        // another node completed an earlier proposal with this write's update
  };

  explicit ConditionalWrites(Replicas& replicas) : replicas_(replicas) {}
  Task<Result<Outcome>> run(const ConditionalWrite& write);

 private:
  struct Member;
  class Group;

  Replicas& replicas_;
  std::map<Token, Group*> open_;  // the newest group of each token, while it waits for its partition
};

}  // namespace ringlet
