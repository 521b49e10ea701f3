// Cutter: carries out retention in one shard. The node (core/features/retention) decides the horizons; the Cutter hides what is below them at once,
// and then removes it from the files.
//
// Always holds
//   - no file is cut under a horizon that metadata.db does not have
//   - a cut runs while no other job has the table, so its witnesses stay
//   - a cut writes no tombstone, and neither the change log nor a ChangeFeed sees it
//   - cuts wait for no compaction budget and also run on a full disk, because they free space
//   - a cut writes no more than the disk can spare. A file that needs more waits for space or a higher horizon, and the others go first
// Used only on the shard's executor. Calls for a table that does not exist do nothing.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/base/result.h"
#include "core/base/uuid.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/storage/retention/age_sample.h"

namespace ringlet {

class Compactor;
class FileStore;
class Flusher;
class JobList;
class WriteThrottle;
struct CutRule;
struct CutWork;
struct ShardStore;
struct TableStore;

class Cutter {
 public:
  Cutter(ShardStore& shard, FileStore& files, JobList& jobs, WriteThrottle& throttle, Flusher& flusher,
         Compactor& compactor)
      : shard_(shard), files_(files), jobs_(jobs), throttle_(throttle), flusher_(flusher), compactor_(compactor) {}

  Task<void> run();                   // ends when the shard stops
  void configure(TableStore& store);  // after the table was created or altered

  // A lower horizon than the table has is ignored. `is_synced`: metadata.db has it.
  void set_horizon(const TableId& table, Timestamp horizon, bool is_synced);
  // Durably removes all rows that the horizon hides now, so that none of them returns under a lower one.
  Task<Status> remove_hidden(TableId table);
  // REQUIRES: remove_hidden() has succeeded under the present horizon, and metadata.db has the new one
  void lower_horizon(const TableId& table, Timestamp horizon);
  bool has_feed(const TableId& table) const;  // see table_removals.h
  void evict(const TableId& table, const Eviction& eviction);
  void remove_duplicates(const TableId& table);  // in the background; see duplicates.h
  // Flushes may add so many bytes before they wait for a cut. nullopt: any number.
  void grant_room(const TableId& table, std::optional<int64_t> bytes);

  RetainedUsage usage(const TableId& table) const;
  // Reads the files whose statistics do not tell enough. The samples are kept unless the shard has many tables.
  // With `exact_through`, it reads those instead that begin by then or reach into the future.
  Task<AgeSamples> ages(TableId table, Timestamp now, std::optional<Timestamp> exact_through = {});

  // Returns true when the files of a table with max_bytes have changed, and false after end_waits().
  Task<bool> wait_for_change();
  void end_waits();

 private:
  using Store = std::shared_ptr<TableStore>;

  void end_split_if_done(TableStore& store);
  Task<Status> finish_cuts(Store store);
  bool is_due(const TableStore& store) const;
  Task<Status> cut_next(Store store);
  Task<Status> evict_next(Store store, uint64_t workspace);
  Task<Status> compare_next(Store store, uint64_t workspace);
  Task<Result<uint64_t>> count_duplicates(Store store, FileId file);
  Task<Result<uint64_t>> rewrite(Store store, std::vector<FileId> inputs, CutRule rule,
                                 uint64_t workspace);  // returns the rows removed
  void add_witnesses(const TableStore& store, CutWork& work, std::vector<std::shared_ptr<const void>>& pinned) const;
  void record_outcome(TableStore& store, const Status& done);
  uint64_t files_fingerprint() const;

  ShardStore& shard_;
  FileStore& files_;
  JobList& jobs_;
  WriteThrottle& throttle_;
  Flusher& flusher_;
  Compactor& compactor_;
  uint64_t reported_fingerprint_ = 0;
  bool waits_ended_ = false;
};

}  // namespace ringlet
