// Coordinator: carries a write or a read to whoever owns the data and counts answers against the consistency level. One for
// each shard, for the requests that arrive there. Every write goes through start_write(). If the only replica is local it continues in
// replica.h, and otherwise in replicated_write.h. Reads divide in the same way, into replica.h and replicated_read.h. That one test,
// placement_of(), is all that tells a single node from a ring on the path of a request.
//
// What a level needs is counted against the keyspace's replication factor, as Cassandra does: QUORUM of a factor of three
// is Unavailable (2 required, 1 alive) while the ring has one node.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/data/mutation.h"
#include "core/data/read_range.h"
#include "core/data/schema.h"
#include "core/replication/coordinated_read.h"
#include "core/replication/paxos/conditional_write.h"
#include "core/replication/replica.h"
#include "core/replication/rules/consistency.h"
#include "core/replication/rules/disk_level.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class Placement;
class Replicas;
class Ring;
struct ReadingBlock;
struct RingMember;

class Coordinator {
 public:
  Coordinator(const Clock& clock, Shards& shards, ShardId home);
  ~Coordinator();

  // From now on this node is in a ring of several, or in a newer version of it. On the shard's executor, as all of this.
  void take_part(Env& env, RingMember& self, std::shared_ptr<const Ring> ring);
  void schema_changed();  // call once the shard has the new schema: peers' requests may be waiting for it
  Replicas* replicas() { return replicas_.get(); }  // null: this node is alone
  void reject_writes() { is_read_only_ = true; }

  Status can_write(uint32_t replication_factor, Consistency level) const;  // are enough replicas alive?
  // Before a client's write (replica.h). In a ring this node judges by its own copy: by none, of a partition that others hold.
  bool may_outgrow(const Mutation& mutation) { return replica_.may_outgrow(mutation); }
  bool may_outgrow(const TableId& table);  // on any shard
  Task<Status> check_growth(std::vector<Mutation>& mutations, const RequestContext& context);
  // Calls `waiter` once, perhaps before it returns: with success when as many replicas as the level needs have the write. May retain() the
  // mutation. REQUIRES: can_write(), and without a context also can_write_directly().
  void start_write(Mutation& mutation, Consistency level, const WriteOptions& options, WriteWaiter& waiter);
  // False: the write needs a request's context, to be measured, to be charged for its copies or to wait for the engine.
  bool can_write_directly(const Mutation& mutation);
  // Checks the level and awaits start_write().
  Task<Status> write(Mutation mutation, uint32_t replication_factor, Consistency level, const RequestContext& context,
                     PartitionLock* lock = nullptr);

  // Has the effect of start_write() for each series, and may change the block's timestamps. After an error, which is the first of its
  // parts, other parts may have been written; `failed` gets the error of each partition that has one.
  // REQUIRES: can_write(), and check_growth() where may_outgrow(). Unless its timestamps are final, the node has proposed one for all rows.
  Task<Status> write_block(ReadingBlock& block, Consistency level, const RequestContext& context,
                           std::map<Token, Error>* failed = nullptr);

  // Several partitions, each whole. `logged`: once the first is applied all will be, after a crash too. `replication_factor`: the
  // largest of their keyspaces.
  Task<Status> write_all(std::vector<Mutation> mutations, uint32_t replication_factor, Consistency level, bool logged,
                         const RequestContext& context);

  // Does this node share the table with others? Then nobody locks its partitions.
  bool is_shared(const TableId& table) { return placement_of(table) != nullptr; }
  // Locks a partition and reads its rows, for writes that depend on them (replica.h). Of a table that is shared: reads them at `level`,
  // and locks nothing.
  Task<Result<ReadAnswer>> lock_and_read(const ReadCommand& command, Consistency level, PartitionLock& lock,
                                         const RequestContext& context);
  Task<void> unlock(PartitionLock& lock) { return replica_.unlock(lock); }

  // REQUIRES: is_shared().
  Task<Result<ConditionalWrites::Outcome>> write_conditionally(const ConditionalWrite& write);

  // Of the partition's fullest replica. `own` counts if the only replica is local.
  DiskLevel disk_level(const TableId& table, Token token, DiskLevel own);
  std::string gap_warning(const Table& table);  // for a read of telemetry while a node is down; empty: none

  // On success, all rows that were visible in the table are gone for good.
  Task<Status> truncate(TableId table);

  // `rows_hint`: about how many rows will be taken (a page, a limit); sizes what is fetched ahead from other shards.
  // The range and the context must outlive the read.
  Task<Result<std::unique_ptr<CoordinatedRead>>> read(const Table& table, const ReadRange& range,
                                                      uint32_t replication_factor, Consistency level,
                                                      uint32_t rows_hint, const RequestContext& context);
  // The short way to one row. Where this shard's copy meets the level, the read is begun; where another shard or other nodes are needed, `waiter`
  // is told. Neither: only read() can do it, or say what is wrong.
  struct RowRead {
    std::unique_ptr<EngineRead> here;
    bool is_fetched = false, asks_replicas = false;
  };
  RowRead read_row(TableId table, Token token, const ReadRange& range, uint32_t replication_factor, Consistency level,
                   RowWaiter& waiter);

  // About what a scan of the table holds at a time: of each file what was read ahead and the blocks at hand, and of each
  // shard the fragments on their way here. Other shards are taken to have as many files as this one.
  size_t scan_bytes(const Table& table);

  // For reads of series (series/series_read.h), which go to the shards and replicas themselves.
  Shards& shards() { return shards_; }
  std::shared_ptr<const Placement> placement_of(const TableId& table);  // null: this node's copy is the only one
  uint32_t alive() const;  // replicas, as far as that is known before they are asked
  void count_hop(const Placement* placement, Token token);

 private:
  Task<void> write_part(Mutation mutation, Consistency level, WriteOptions options, Status& first_error);
  Shard& home() { return shards_[home_]; }
  Shards& shards_;
  Replica replica_;
  std::unique_ptr<Replicas> replicas_;  // null: this node is alone
  const ShardId home_;
  bool is_read_only_ = false;
};

}  // namespace ringlet
