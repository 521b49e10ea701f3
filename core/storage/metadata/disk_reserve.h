// DiskReserve: space kept back for the day the disk is full, in two files that hold nothing.
//
// Who needs room for the log, a flush or metadata and finds none calls release(): the file goes, and its space is theirs. From
// then on the disk counts as full: ordinary writes are refused, while deletions are logged, memtables are flushed, files are
// rewritten without their garbage and tables can be emptied and dropped. look() takes the space again as soon as there is enough of it and some to
// spare, and with that writes are welcome again.
// A smaller part is kept back for longer: what it takes to start, to log a deletion, and to empty or drop a table, when others have
// filled the disk to its last block. release_last() gives it to them alone.
// The log is told when the disk is full, and when there is space again.
#pragma once

#include <atomic>

#include "core/env/disk.h"
#include "core/env/log.h"

namespace ringlet {

class DiskReserve {
 public:
  static constexpr const char* kFile = "reserve";
  static constexpr const char* kLastFile = "reserve.last";

  DiskReserve(Disk& disk, Log& log) : disk_(disk), log_(log) {}

  bool full() const { return state_.load(std::memory_order_acquire) == State::full; }  // any thread
  Error refusal() const;  // any thread: what a refused client is told
  bool release();         // any thread, after Errc::no_space: true: try once more, there may be room now
  bool release_last();    // also the last part: for metadata.db and the log of deletions

  // On the local executor's thread; these block. Best effort: a node works without a reserve.
  void find();                // takes over the files that an earlier run kept
  void keep(uint64_t bytes);  // less of it on a small disk. No room: the disk counts as full
  void look();

 private:
  enum class State : uint8_t { none, held, full };
  void be_full();
  void take_all();
  void take_what_is_left(uint64_t free_bytes);
  uint64_t last_bytes() const;
  Status take(const char* file, uint64_t bytes);

  Disk& disk_;
  Log& log_;
  std::atomic<uint64_t> bytes_{0};
  std::atomic<State> state_{State::none};
  std::atomic<bool> last_held_{false};
};

}  // namespace ringlet
