// What the engine knows of one table. Private to engine*.cc.
#pragma once

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <set>

#include "core/storage/change_feed.h"
#include "core/storage/change_rows.h"
#include "core/storage/compaction/compaction_reads.h"
#include "core/storage/compaction/merge_backlog.h"
#include "core/storage/engine.h"
#include "core/storage/row_cache.h"
#include "core/storage/sstable/files_by_token.h"
#include "core/storage/stream/hidden_columns.h"

namespace ringlet {

// A number of holders, which never falls below 0.
class HoldCount {
 public:
  void operator++() { ++held_; }
  void operator--() {
    MUST(held_ > 0);
    --held_;
  }
  operator int() const { return held_; }  // NOLINT(google-explicit-constructor): it is a number to everybody else

 private:
  int held_ = 0;
};

// A file of an index: the entries of values that lie in files of the table.
struct ValueFile {
  std::shared_ptr<SstableReader> file;
  TableRef entries;  // their definition as the file has it
};
using ValueFiles = std::vector<std::shared_ptr<const ValueFile>>;

struct TableStore {
  TableStore(TableRef t, BlockCache& blocks)
      : table(std::move(t)),
        active(std::make_shared<Memtable>(table)),
        rows(std::make_shared<RowCache>(blocks, table->id)) {
    configure();
  }
  void configure() {
    rows->configure(rows_cached(table->options), !table->statics.empty());
    index = ValueIndex::of(*table);
    hidden =
        table->dropped.empty() ? nullptr : std::make_shared<const std::vector<HiddenColumn>>(hidden_columns(*table));
  }

  using Files = FilesByToken::Files;
  void set_files(Files all) {
    by_token = FilesByToken(all);
    row_bytes = 0;
    for (const auto& file : all) {
      const SstableStatistics& s = file->statistics();
      row_bytes = std::max<size_t>(row_bytes, s.data_bytes / std::max<uint64_t>(s.rows + s.static_rows, 1));
    }
    files = std::make_shared<const Files>(std::move(all));
  }

  TableRef table;
  HiddenColumns hidden;  // of its dropped columns
  std::shared_ptr<Memtable> active;
  std::deque<std::shared_ptr<Memtable>> frozen;                    // oldest first; flushed in that order
  std::shared_ptr<const Files> files = std::make_shared<Files>();  // by id; replaced whole, so that a read can pin it
  FilesByToken by_token;                                           // of `files`
  size_t row_bytes = 0;  // the mean size of a row in the file with the largest rows: a block of that file has as much
  std::shared_ptr<SstableReader> written;  // of frozen.front(), where only its commit failed: the next try commits it
  std::vector<std::pair<std::string, Bytes>> kept;  // settings to commit together with `written`
  std::shared_ptr<RowCache> rows;
  std::shared_ptr<const ValueIndex> index;        // null: the table has none
  std::map<FileId, ValueFiles> value_files;       // by the file that the values are in (engine_values.cc)
  ValueFiles known_values;                        // all there are: one that only this list holds is over
  std::vector<FileId> unused_values;              // in the manifest, perhaps, and of no use
  std::shared_ptr<SstableReader> written_values;  // beside `written`
  LogPosition flushed_through;    // all of this shard's that is logged at or below is in sstables, or truncated
  LogPosition flushed_before;     // the highest such position of any shard at the start: TRUNCATE reaches it
  LogPosition kept_through;       // the part of flushed_through that schema.log knows, too
  LogPosition truncated_through;  // batches that began at or below it are not applied here again
  bool dropped = false;
  bool flush_wanted = false;
  Instant flush_at = kNever;                                        // memtable_flush_period_in_ms
  bool compaction_wanted = false, small_compaction_wanted = false;  // by each of the two loops
  bool compaction_held = false;                                     // a merge is due, and waits for the budget of flash
  MergeBacklog backlog;                                             // slows down writers
  bool flushing = false;
  HoldCount looked_at;                      // by loops that plan, wait their turn or run a job
  HoldCount compacting;                     // jobs that run
  HoldCount wanted_alone;                   // jobs that tolerate no other, and have begun or wait
  const std::set<FileId>* major = nullptr;  // files of the running major compaction: not for small merges
  std::set<FileId> busy;                    // inputs of running jobs
  std::set<FileId> damaged;                 // a merge could not read them: left out of further ones, until scrub
  std::set<FileId> lost;                    // somebody has deleted them under the node (engine_lost_files.cc)
  std::map<FileId, Seconds> purged_at;      // files written alone for their tombstones, and when
  std::atomic<bool> cancel_jobs{false};     // running jobs are to end: DROP, TRUNCATE or cancel_work()
  bool held = false;                        // DROP and TRUNCATE: no new job begins
  uint64_t failed_flushes = 0;
  std::optional<Error> flush_error, compaction_error;
  TableCounts counts;
  ReadCredits read_credits;
  size_t unmeasured_bytes = 0;             // written since a row was last measured (engine_large_rows.cc)
  std::vector<Token> full_partitions;      // with a row that has refused a write, oldest first
  ChangeFeed* feed = nullptr;              // null: nobody reads behind the writers
  std::shared_ptr<TableStore> change_log;  // null: the table has none
  ChangeStream stream;                     // of a change log: the partition that this shard writes

  // Those that a merge, a verify or a read could not read.
  std::set<FileId> damaged_files() const {
    std::set<FileId> ids = damaged;
    for (const auto& file : *files)
      if (file->met_damage()) ids.insert(file->id());
    return ids;
  }

  bool may_compact() const { return !held && !dropped && wanted_alone == 0; }
  bool may_compact_small() const { return !held && !dropped && wanted_alone == (major != nullptr ? 1 : 0); }

  size_t memtable_bytes() const {
    size_t bytes = active->bytes();
    for (const auto& m : frozen) bytes += m->bytes();
    return bytes;
  }
};

// While the disk counts as full: asks whether it still is, once in a while. `look_at`: when next.
Task<void> look_for_space(LocalStore& local, Env& env, Instant& look_at);

// Puts a write of `base`, whose record ends at `end`, into its change log's memtable. Returns the bytes that this takes there.
size_t log_change(TableStore& base, BytesView body, LogPosition end, Timestamp now, Sequence at, Sequence newest_pin);

// Replaces `removed` by `added` in a table's file list.
inline void swap_files(TableStore& store, const std::vector<FileId>& removed,
                       const std::vector<std::shared_ptr<SstableReader>>& added) {
  TableStore::Files files;
  for (const auto& file : *store.files)
    if (std::find(removed.begin(), removed.end(), file->id()) == removed.end()) files.push_back(file);
  files.insert(files.end(), added.begin(), added.end());
  for (const FileId id : removed) {
    store.damaged.erase(id);
    store.value_files.erase(id);
  }
  store.set_files(std::move(files));
}

}  // namespace ringlet
