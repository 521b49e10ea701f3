// TableStore: one table in one shard, with its memtables, its files and the state that each part of the engine keeps for it.
// Private to core/storage, and used only on the shard's executor.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/storage/change_expiry.h"
#include "core/storage/change_rows.h"
#include "core/storage/compaction/compaction_reads.h"
#include "core/storage/compaction/merge_backlog.h"
#include "core/storage/compaction/storage_task.h"
#include "core/storage/engine_counts.h"
#include "core/storage/index/index_files.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/recent_writes.h"
#include "core/storage/retention/table_retention.h"
#include "core/storage/row_cache.h"
#include "core/storage/series_index/series_index.h"
#include "core/storage/sstable/files_by_token.h"
#include "core/storage/stream/hidden_columns.h"
#include "core/storage/table_lock.h"

namespace ringlet {

class ChangeFeed;
class DeadHeads;
struct ManifestFile;

// The files of the oldest frozen memtable, written but not committed. After a failed commit the next attempt reuses them.
struct WrittenFlush {
  std::shared_ptr<SstableReader> file;                  // null: nothing is written
  std::shared_ptr<SstableReader> index_file;            // null: the IndexBuilder makes one if the table needs it
  std::vector<std::pair<std::string, Bytes>> settings;  // committed together with the files
};

struct FlushState {
  bool wanted = false;
  Instant due_at = kNever;  // by memtable_flush_period_in_ms
  WrittenFlush written;
  uint64_t freezes = 0, failures = 0;
  size_t owed = 0;  // so many of the oldest frozen memtables are flushed for the Truncation that has closed the table
  std::optional<Error> error;  // of the last attempt
};

struct CompactionState {
  bool wanted = false, small_wanted = false;  // one flag for each of the Compactor's loops
  int loops = 0;                              // how many of the loops are planning or running a job of this table
  bool over_budget = false;                   // a compaction is due and waits for the daily flash budget
  bool lacks_space = false;                   // a compaction is due and does not fit on the disk
  std::optional<Error> error;                 // of the last attempt
  MergeBacklog backlog;
  ReadCredits read_credits;
  std::map<FileId, Seconds> purged_at;  // files that were rewritten alone for their tombstones, and when
};

struct TableStore {
  using Files = FilesByToken::Files;

  TableStore(TableRef definition, BlockCache& blocks);
  void configure();  // after `table` has changed
  void set_files(Files all);
  void replace_files(const std::vector<FileId>& removed, const Files& added);

  bool has_file(FileId id) const;
  std::vector<FileId> file_ids() const;    // a written but uncommitted flush included
  std::set<FileId> damaged_files() const;  // `damaged`, and the files in which a read met corruption
  size_t memtable_bytes() const;
  Timestamp oldest_unflushed() const;
  // An upper bound on the size of any row. Pieces below kLargeBlockBytes count only after a compaction has joined them.
  size_t row_bytes_at_most() const;
  size_t largest_row_bytes() const {  // in any one memtable or file; 0: none has kLargeRowBytes
    size_t bytes = std::max(largest_block_bytes, active->largest_row_bytes());
    for (const auto& memtable : frozen) bytes = std::max(bytes, memtable->largest_row_bytes());
    return bytes;
  }
  std::vector<DatedBytes> dated_bytes() const;  // of its readable files and its memtables
  void note_start();                            // after the commit log was replayed
  // Sets oldest_write, recent_bytes, recent_seconds and index_bytes.
  void count_ages(TableCounts& into, Timestamp now, Duration uptime) const;
  void note_expiry(const ExpirySpan& span) {
    if (!unrecorded_expiry) unrecorded_expiry = span;
    unrecorded_expiry->include(span);
  }
  std::string name() const { return table->keyspace + "." + table->name; }

  bool admits_jobs() const { return !dropped && lock.admits_jobs(); }
  bool admits_small_compactions() const { return !dropped && lock.admits_small_compactions(); }

  TableRef table;
  HiddenColumns hidden;  // its dropped columns
  std::shared_ptr<Memtable> active;
  std::vector<std::shared_ptr<Memtable>> frozen;                   // oldest first, and flushed in that order
  std::shared_ptr<const Files> files = std::make_shared<Files>();  // replaced as a whole, so that a read can pin it
  FilesByToken by_token;                                           // of `files`
  size_t row_bytes = 0;                                            // the largest mean row size of any file
  size_t largest_block_bytes = 0;                                  // of any file; 0: none is large
  std::shared_ptr<RowCache> rows;
  std::shared_ptr<DeadHeads> dead_heads;        // null until a slice is read
  std::shared_ptr<const ValueIndex> index;      // null: the table has none
  ChangeFeed* feed = nullptr;                   // null: nobody follows the writes
  StoreRef change_log;                          // null: the table has none
  ChangeStream stream;                          // of a change log: the partition that this shard writes
  uint64_t writes_begun = 0, writes_ended = 0;  // at the commit log, which answers them in order
  bool has_pins = false;                        // the block cache may have pinned some of its files
  bool dropped = false;
  bool sealed = false;  // it takes no more writes, because it is dropped or about to be
  std::vector<std::function<Task<Status>(std::vector<ManifestFile>)>> truncation_savers;  // see save_next_truncation()

  // Of a change log: its changes with a TTL that no flush has recorded yet.
  std::optional<ExpirySpan> unrecorded_expiry;

  LogPosition flushed_through;    // this shard's records up to here are in sstables, or truncated
  LogPosition flushed_before;     // the highest such position of any shard at start-up; TRUNCATE covers it
  LogPosition kept_through;       // the part of flushed_through that schema.log records too
  LogPosition truncated_through;  // logged batches that began up to here are not applied again

  TableLockState lock;
  FlushState flush;
  CompactionState compaction;
  IndexFiles index_files;
  SeriesIndex series;
  TableRetention retention;
  std::set<FileId> damaged;      // unreadable files, excluded from compactions until a scrub or a successful verify
  std::optional<TokenSpan> gap;  // see gap.h
  std::set<FileId> lost;         // files that another process deleted and that are not rewritten yet
  size_t unmeasured_bytes = 0;   // written since a row was last measured (engine_large_rows.cc)
  std::vector<Token> full_partitions;  // those in which a row rejected a write, oldest first
  TableCounts counts;
  DatedBytes at_start{.newest = kNoTimestamp};  // all of dated_bytes() together
};

// Adds a write of `base`, whose log record ends at `end`, to the memtable of its change log. Returns that memtable's growth.
size_t log_change(TableStore& base, BytesView body, LogPosition end, Timestamp now, Sequence at, Sequence newest_pin,
                  ChangePart* part = nullptr);

}  // namespace ringlet
