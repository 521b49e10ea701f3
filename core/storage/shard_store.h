// ShardStore: what the engine and its parts share in one shard: the environment, the tables, the memtable accounting and the events
// that wake the background loops. Private to core/storage.
//
// Always holds
//   - it is used on the shard's executor only; before Engine::run(), by the one thread that starts the node
//   - active_bytes and frozen_bytes are the sums over all memtables, those of a table that is being dropped included
#pragma once

#include <atomic>
#include <map>
#include <set>

#include "core/base/must.h"
#include "core/env/byte_semaphore.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/storage/engine_options.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/table_store.h"
#include "core/storage/tombstone_allowance.h"

namespace ringlet {

struct SalvageReport;

struct ShardStore {
  ShardStore(Env& environment, ShardId shard, uint16_t shards, LocalStore& local_store, EngineOptions engine_options);

  void must_be_home() const { MUST(home == nullptr || home->is_current()); }
  StoreRef find(const TableId& table) const {
    const auto found = tables.find(table);
    return found == tables.end() ? nullptr : found->second;
  }
  // Round robin: the first table after `last` that is due, which becomes `last`. Null if none is due.
  StoreRef next_due(bool (*is_due)(const TableStore&), TableId& last) const;
  bool is_foreign(const SstableReader& file) const { return file.shard_count() != shard_count; }

  size_t memtable_bytes() const { return active_bytes + frozen_bytes; }
  bool has_memtable_room() const { return memtable_bytes() < options.memtable_bytes; }
  bool is_disk_full() const { return local.reserve().full(); }
  Task<DiskSpace> measure_disk();  // if the disk does not tell, all of a huge disk is free
  Task<void> look_for_space();     // while the disk is full, checks about once a second whether it still is

  // Thousands of tables and files outgrow the fixed share of --memory, so the cache gives up what they take.
  void fit_cache();
  void request_compaction(TableStore& store);
  // Excludes an unreadable file from compactions, and logs that once.
  void mark_damaged(TableStore& store, FileId file, const Error& error);
  // Before the commit of a scrub that gives up a part of the file. After an error the scrub must not commit.
  Task<Status> announce_loss(StoreRef store, FileId file, const SalvageReport& salvage);
  // Call it when a memtable of the table has got a larger row, and after each change of the table's files.
  void note_large_rows(const TableStore& store);
  // Waits until no TRUNCATE has the table closed, the table is dropped, or the engine stops.
  Task<void> wait_until_open(StoreRef store);

  Env& env;
  const ShardId id;
  const uint16_t shard_count;
  LocalStore& local;
  const EngineOptions options;
  const std::shared_ptr<CompactionBudget> budget;
  CommitLog* log = nullptr;
  Executor* home = nullptr;  // set by Engine::run()
  Uuid manifest{};
  BlockCache cache;
  size_t cache_bytes_max = options.cache_bytes;  // see Engine::resize_cache()
  std::map<TableId, StoreRef> tables;
  size_t active_bytes = 0, frozen_bytes = 0;
  bool stopping = false;
  EngineCounts counts;
  std::atomic<uint64_t> write_mismatches{0};                   // counted by the threads that write files
  Instant started{};                                           // set by Engine::run()
  std::shared_ptr<const std::map<TableId, Seconds>> repaired;  // see Engine::set_repaired(); null: the node is alone
  std::set<TableId> with_large_rows;
  std::atomic<uint64_t> large_rows_bits{0};  // with_large_rows for other threads
  Instant next_space_check{};
  TombstoneAllowance tombstones{shard_count};  // while the disk is full

  Event flush_wanted, flush_done, compaction_wanted;
  Event disk_full;  // raised about once a second while the disk is full
  Event job_ended;  // a table lock was released, or a table's definition changed
  TaskGroup background;
};

}  // namespace ringlet
