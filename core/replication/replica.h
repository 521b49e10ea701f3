// Replica: the one door to a copy of the data. Values go in and values come out, so that a copy may be another machine's too.
//
// This node's copy lies on its shards: a call hops to the shard that owns the partition, works there and hops back, and does not
// hop where that is the caller's own. Nothing is encoded for it. Small requests share their hop (rpc/shard_batches.h).
//
// Each shard has one Replica. A write, lock or timestamp assignment never overtakes an earlier write on the way to its owner.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/data/mutation.h"
#include "core/data/read_range.h"
#include "core/replication/replica_page.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class Generations;
class Resend;

// Rows of one partition, for a write that depends on them.
struct ReadCommand {
  TableId table;
  Token token;
  ReadRange range;
  size_t bytes_max = SIZE_MAX;            // of what is found; more is Errc::invalid
  std::optional<int64_t> client_default;  // timestamp of the write that reads this
};

struct ReadAnswer {
  FragmentPage page;
  Timestamp stamp;  // of the owner's clock, drawn after the lock was taken and before anything was read
};

// The lock of one partition, held on its owner's thread. Whoever is on another thread gives it back through Replica::unlock().
class PartitionLock {
 public:
  PartitionLock() = default;
  PartitionLock(PartitionLock&& other) noexcept
      : owner_(std::exchange(other.owner_, nullptr)), guard_(std::move(other.guard_)) {}
  PartitionLock& operator=(PartitionLock&&) = delete;
  ~PartitionLock() { MUST(owner_ == nullptr || owner_->executor.is_current()); }
  bool held() const { return owner_ != nullptr; }

 private:
  friend class Replica;
  void take(Shard& owner, KeyLocks::Guard guard) {
    owner_ = &owner;
    guard_ = std::move(guard);
  }
  void drop() {
    guard_ = KeyLocks::Guard();
    owner_ = nullptr;
  }
  Shard* owner_ = nullptr;
  KeyLocks::Guard guard_;
};

class RowWaiter {
 public:
  // The packed fragments (fragment_page.h), valid during the call. nullopt: the row is not in memory, or exceeds kSmallReadBytesMax.
  virtual void fetched(std::optional<BytesView> fragments) = 0;
  // Called instead of fetched() if the deadline passed while other nodes were asked.
  virtual void timed_out(Error) { fetched(std::nullopt); }

 protected:
  ~RowWaiter() = default;
};

// What the pointers refer to must live until the write's waiter is called.
struct WriteOptions {
  const RequestContext* context = nullptr;  // null: the write has kPeerSecondsMax and cannot be cancelled
  PartitionLock* lock = nullptr;            // released after the write, unless that never reached the partition's owner
  bool promised = false;                    // part of a logged batch whose record is durable
  const Resend* resend = nullptr;           // of such a part in a ring, which was placed when the batch arrived
};

inline bool is_small(const Mutation& mutation) { return mutation.bytes() <= kSmallWriteBytesMax; }
// Copies a small mutation, whose caller reuses its buffers, and moves a large one.
inline Mutation retain(Mutation& mutation) {
  return is_small(mutation) ? Mutation(mutation) : Mutation(std::move(mutation));
}

struct ShardBatches;

class Replica {
 public:
  Replica(const Clock& clock, Shards& shards, ShardId home);
  ~Replica();  // REQUIRES: every waiter has been called

  // Calls `waiter` once, perhaps before it returns. On success the write is visible, and durable by its table's rules; after an error it
  // may be as well. May retain() the mutation.
  void start_write(Mutation& mutation, const WriteOptions& options, WriteWaiter& waiter);
  // The same in a hop of its own, without a copy. A mutation that has its timestamps is not changed.
  Task<Status> write(Mutation& mutation, const RequestContext& context, bool promised, PartitionLock* lock = nullptr);
  // Starts the batched writes for that shard, so that a hop which follows cannot overtake them.
  void flush(ShardId owner);
  // Reads one row from another shard's memory. Calls `waiter` once, after it returns.
  void start_read(ShardId owner, const TableId& table, const ReadRange& one_row, RowWaiter& waiter);

  // A write that has its timestamps. Returns where it would have to lie to win over what came here before; kNoTimestamp: it does.
  Task<Result<Timestamp>> write_copy(Mutation mutation, const RequestContext& context);

  // The same of up to 256, in their order. Waits for nothing but the log.
  Task<std::vector<WriteRemark>> write_copies(std::vector<Mutation> mutations);

  // Gives a write its timestamps by what this node has seen of its partition, before it goes to several replicas: none of them
  // changes it any more. The same for the parts of a batch before its record is written: whoever carries out the record later
  // writes what would have been written now.
  void start_place(Mutation& mutation, WriteWaiter& waiter);  // borrows the mutation; cannot fail
  Task<Status> place(Mutation& mutation);
  Task<Status> place_all(std::vector<Mutation>& mutations);

  // Errc::invalid: by what this copy holds, the mutation would make a row too large (core/storage/row_growth.h). Ask where
  // may_outgrow(), which needs no hop.
  Task<Status> check_growth(const Mutation& mutation, const RequestContext& context);
  bool may_outgrow(const Mutation& mutation) {
    return shards_[shards_.owner_of(mutation.token)].engine.may_have_large_rows(mutation.table);
  }

  // Takes the partition's lock first, and keeps it unless this fails. Who wants several locks takes them in the order of
  // lock_order(), or two such requests could wait for each other for ever.
  Task<Result<ReadAnswer>> lock_and_read(const ReadCommand& command, PartitionLock& lock,
                                         const RequestContext& context);
  Task<void> unlock(PartitionLock& lock);  // releases it if held; cannot fail

  // Makes increments part of this node's count, and returns what all replicas have to know then.
  Task<Result<Mutation>> count(Mutation increments, const Generations& generations, const RequestContext& context);

  // One page of what this node holds of a range. `home` is the caller's shard.
  Task<Result<ReplicaPage>> read_page(ShardId home, const PageCommand& command, const RequestContext& context);
  static Bytes lock_order(const TableId& table, BytesView partition_prefix);

 private:
  friend struct ShardWriteBatch;
  template <class Work>
  auto run_on(ShardId owner, Work& work);
  Task<void> write_in_task(Mutation mutation, WriteOptions options, WriteWaiter& waiter);

  const Clock& clock_;
  Shards& shards_;
  Shard& home_;
  TaskGroup tasks_;
  const std::unique_ptr<ShardBatches> batches_;
};

}  // namespace ringlet
