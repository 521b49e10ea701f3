// UplinkLane: what one shard still owes an uplink of one table's writes. Bookkeeping alone: it neither waits nor sends.
//
//   near    the newest writes, in memory, in the order of the log: sent as they come
//   files   links to the files of memtables that were not acknowledged whole: what near could not hold, or an earlier run has left
//
// Always holds
//   - each write since the uplink was made is acknowledged, or in near, or in one of the files, or in a memtable whose file will be one
//   - the cursor passes no write that is neither acknowledged nor in a file
//   - near takes no more than it may: then it is closed, what it holds is still sent, and files tell the rest
#pragma once

#include <deque>
#include <vector>

#include "core/storage/log/commit_log.h"
#include "core/uplink/records.h"

namespace ringlet {

class UplinkLane {
 public:
  struct Change {
    TableRef table;
    Bytes mutation;  // its body
    LogPosition end;
  };
  struct WaitingFile {
    TableId table;
    FileId id;
    uint64_t bytes = 0;
    UplinkLosses rows;        // that would be lost with it
    uint64_t near_until = 0;  // once near has told so many writes, nobody needs the file
    bool is_copy = false;     // of what was there before the uplink: it waits for as long as it takes
    bool is_needed() const { return near_until == kNeeded; }
  };
  static constexpr uint64_t kNeeded = UINT64_MAX;  // near does not tell all that is in it

  // `cursor`: of an earlier run; replayed writes up to there are passed over.
  UplinkLane(size_t near_bytes_max, LogPosition cursor) : near_bytes_max_(near_bytes_max), cursor_(cursor) {}

  // --- what happens to the table (core/storage/change_feed.h) ---------------------------------------------------------
  void written(const TableRef& table, BytesView mutation, LogPosition end);
  bool begin_flush();  // false: all of the memtable is acknowledged, its file is not needed
  void flushed(WaitingFile file);
  void add(WaitingFile file);  // that an earlier run has left, or a copy

  // --- sending --------------------------------------------------------------------------------------------------------
  const std::deque<Change>& near() const { return near_; }
  void acknowledge(size_t writes);       // the first ones of near
  void give_up_near();                   // the target takes nothing of this table now: files tell it later
  const WaitingFile* next_file() const;  // the oldest that is needed, copies last; null: there is none
  void sent(WaitingFile file);
  std::vector<WaitingFile> take_unneeded();  // their links can go

  // Near is complete once everything that was written before it was opened is in a file: open(), flush the table, covered().
  bool is_open() const { return is_open_; }
  bool is_complete() const { return is_complete_; }
  uint64_t open();
  void covered(uint64_t opening);

  LogPosition cursor() const { return cursor_; }
  const std::vector<WaitingFile>& files() const { return files_; }

 private:
  void close();

  const size_t near_bytes_max_;
  std::deque<Change> near_;
  size_t near_bytes_ = 0;
  uint64_t told_ = 0;  // writes that near has had and that are acknowledged
  bool is_open_ = true, is_complete_ = true;
  uint64_t openings_ = 0;
  LogPosition cursor_, acknowledged_;
  uint64_t flushing_until_ = 0;  // of the memtable that becomes a file now
  bool is_flushing_ = false;
  std::vector<WaitingFile> files_;  // oldest first
};

}  // namespace ringlet
