// TableLock: the one lock on a table's set of files in one shard. Reads and writes never take it.
//
//   mode        taken by                                   waits for                  keeps out
//   flush       a flush                                    nobody                     closing
//   shared      a compaction, an index build, a restore    nobody                     exclusive, closing
//   exclusive   a major compaction, scrub, a file split    shared and exclusive       new background jobs, closing
//   closing     TRUNCATE and DROP                          all holders                new flushes and jobs
//
// Always holds
//   - an exclusive or closing lock keeps new work out from the moment it is requested, so it does not starve
//   - a closing lock also cancels the jobs that run. Its holder may still ask for flushes (FlushState::owed)
//   - flush and shared locks are taken without waiting: the caller first asks the table whether it admits the work
//   - a lock is taken, released and destroyed on its shard's executor, and keeps its TableStore alive
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/base/types.h"
#include "core/env/task.h"

namespace ringlet {

struct ShardStore;
struct TableStore;
using StoreRef = std::shared_ptr<TableStore>;

// Who holds or waits for a table's lock. Only TableLock changes that.
class TableLockState {
 public:
  bool is_closed() const { return closing_ > 0; }
  bool has_jobs() const { return jobs_ > 0; }
  int exclusive_requests() const { return exclusive_; }  // the holder included
  bool admits_jobs() const { return !is_closed() && exclusive_ == 0; }
  // Small compactions also run beside a major compaction, on files that it does not own.
  bool admits_small_compactions() const { return !is_closed() && exclusive_ == (major_files_ ? 1 : 0); }

  bool is_claimed(FileId file) const { return claimed_.contains(file); }
  bool is_in_major_compaction(FileId file) const { return major_files_ && major_files_->contains(file); }

  // Jobs poll this from any thread and stop at their next step.
  const std::atomic<bool>& cancelled() const { return cancelled_; }
  // Cancels the table's jobs until the exclusive lock is released. Does nothing if none is held or requested.
  void cancel_exclusive() {
    if (exclusive_ > 0) cancelled_ = true;
  }

 private:
  friend class TableLock;
  int flushes_ = 0;
  int jobs_ = 0;                     // holders in every mode but flush
  int exclusive_ = 0, closing_ = 0;  // holders and waiters
  std::set<FileId> claimed_;
  std::optional<std::set<FileId>> major_files_;
  std::atomic<bool> cancelled_{false};
};

class [[nodiscard]] TableLock {
 public:
  enum class Mode : uint8_t { flush, shared, exclusive, closing };

  TableLock() = default;  // holds nothing
  // Takes a flush or shared lock. An exclusive or closing lock is only requested: take() or wait_and_take() follows.
  TableLock(ShardStore& shard, StoreRef store, Mode mode);
  TableLock(TableLock&& other) noexcept { *this = std::move(other); }
  TableLock& operator=(TableLock&& other) noexcept;
  ~TableLock() { release(); }

  bool is_available() const;
  void take();  // REQUIRES: is_available()
  Task<void> wait_and_take();
  void release();

  // Keeps the files out of other jobs' plans until the lock is released.
  void claim(const std::vector<FileId>& files);
  // Turns an exclusive lock into that of a major compaction. Returns the files that it owns: at first all of the table's.
  std::set<FileId>& admit_small_compactions();

  explicit operator bool() const { return held_; }
  Mode mode() const { return mode_; }
  const StoreRef& store() const { return store_; }
  ShardStore& shard() const { return *shard_; }

 private:
  ShardStore* shard_ = nullptr;
  StoreRef store_;
  Mode mode_ = Mode::shared;
  bool held_ = false;
  std::vector<FileId> claimed_;
};

}  // namespace ringlet
