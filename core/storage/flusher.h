// Flusher: turns a shard's memtables into sstables. A memtable is frozen, written on the background executor, committed in the
// manifest, and only then released to the commit log. Small memtables that are due together form a round, which has one commit.
//
// Always holds
//   - one round runs at a time, with one memtable of each of its tables, and a table's memtables are flushed oldest first
//   - all files of a round are durable before its commit, and all of its memtables stay logged until then
//   - a failed flush loses nothing: the frozen memtable stays readable and logged, and the flush is retried
//   - a read sees either the memtable or its file, never both and never neither
#pragma once

#include "core/storage/compaction/write_throttle.h"
#include "core/storage/file_store.h"
#include "core/storage/shard_store.h"

namespace ringlet {

class Flusher {
 public:
  Flusher(ShardStore& shard, FileStore& files, WriteThrottle& throttle)
      : shard_(shard), files_(files), throttle_(throttle), replay_limit_(shard.options.memtable_bytes / 2) {}

  // During log replay, before run(). See Engine::flush_replayed().
  bool is_replay_full() const { return shard_.memtable_bytes() >= replay_limit_; }
  Task<Status> flush_replayed();

  Task<void> run();                    // the background loop; it ends when the shard stops
  Task<void> drain(Instant deadline);  // flushes all tables until the deadline or the first failure

  void freeze(TableStore& store);   // starts a new active memtable, unless the present one is empty
  void request(TableStore& store);  // schedules the flush of the table's frozen memtables
  Task<Status> flush(TableId table);
  Task<Status> flush_together(std::span<const TableRef> tables);
  Task<Status> wait_until_flushed(StoreRef store);  // waits for the memtables that are frozen now
  // Drops the oldest frozen memtables without writing them, for TRUNCATE and DROP.
  void discard(TableStore& store, size_t memtables);

  // Flushes the largest memtables while the active ones use half of the budget or more.
  void relieve_memory() {
    if (is_under_pressure()) [[unlikely]]
      flush_largest();
  }
  // Flushes the memtable of a table with retention once it fills a slice (retention/slice_plan.h).
  void keep_to_slice(TableStore& store) {
    if (store.retention.memtable_bytes_max != SIZE_MAX && store.active->bytes() >= store.retention.memtable_bytes_max) {
      freeze(store);
      request(store);
    }
  }
  // With `large_bytes`, also waits for the running flushes while a write of that size would exceed the bound.
  Task<Status> wait_for_room(const RequestContext& context, size_t large_bytes = 0);

 private:
  bool is_under_pressure() const { return shard_.active_bytes >= shard_.options.memtable_bytes / 2; }
  void flush_largest();
  Instant freeze_periodic();  // by memtable_flush_period_in_ms; returns when the next table is due
  Instant end_holds();        // of flushes that have waited long enough for retention; returns when the next one ends
  void record_outcome(TableStore& store, const Status& flushed);
  using Round = std::vector<TableLock>;  // of the tables whose oldest memtable is written and not committed
  // Flushes the oldest memtable of `first`, and those of the following tables that are due.
  Task<Status> flush_round(StoreRef first, bool (*is_due)(const TableStore&));
  Task<Status> write_oldest(StoreRef store, Round& round);
  Task<Result<WrittenFlush>> write(StoreRef store, const Memtable& memtable);
  Task<Status> commit(const Round& round);
  void publish(TableStore& store);
  std::shared_ptr<Memtable> release_oldest(TableStore& store);

  ShardStore& shard_;
  FileStore& files_;
  WriteThrottle& throttle_;
  size_t replay_limit_;
  uint64_t failures_ = 0;
  TableId last_table_{};
};

}  // namespace ringlet
