// Replica: the one door to a copy of the data. Values go in and values come out, so that a copy may be another machine's too.
//
// This node's copy lies on its shards: a call hops to the shard that owns the partition, works there and hops back, and does not
// hop where that is the caller's own. Nothing is encoded for it.
#pragma once

#include <utility>

#include "core/cluster/replica_page.h"
#include "core/data/mutation.h"
#include "core/data/read_range.h"
#include "core/shard/shard.h"

namespace ringlet {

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

class Replica {
 public:
  explicit Replica(Shards& shards) : shards_(shards) {}

  // Durable by the table's rules and visible when this returns; after an error perhaps as well. `promised`: the
  // mutation belongs to a logged batch whose record is durable. `lock` is released after the write, unless the write
  // never got to the partition's owner.
  Task<Status> write(Mutation mutation, const RequestContext& context, bool promised, PartitionLock* lock = nullptr);

  // A write that has its timestamps. Returns where it would have to lie to win over what came here before; kNoTimestamp: it does.
  Task<Result<Timestamp>> write_copy(Mutation mutation, const RequestContext& context);

  // The same of up to 256, in their order. Waits for nothing but the log.
  Task<std::vector<WriteRemark>> write_copies(std::vector<Mutation> mutations);

  // Gives a write its timestamps by what this node has seen of its partition, before it goes to several replicas: none of them
  // changes it any more. The same for the parts of a batch before its record is written: whoever carries out the record later
  // writes what would have been written now.
  Task<Status> place(Mutation& mutation);
  static void place_on(Shard& owner, Mutation& mutation);  // on the owner's thread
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

  // Makes increments part of this node's count, which is `replica`'s, and returns what all replicas have to know then.
  Task<Result<Mutation>> count(Mutation increments, const Uuid& replica, const RequestContext& context);

  // One page of what this node holds of a range. `home` is the caller's shard.
  Task<Result<ReplicaPage>> read_page(ShardId home, const PageCommand& command, const RequestContext& context);
  static Bytes lock_order(const TableId& table, BytesView partition_prefix);

 private:
  Shards& shards_;
};

}  // namespace ringlet
