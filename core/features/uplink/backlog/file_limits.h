// FileLimits: keeps the files of one shard's backlog within the uplink's limits on size and age, and within the disk.
//
// Always holds
//   - a file that its table uses anyway does not count against the size limit
//   - when the disk stays nearly full, files that only the uplink uses are evicted, oldest first, before local writes are rejected
#pragma once

#include <vector>

#include "core/features/uplink/backlog/table_backlog.h"

namespace ringlet {

class FileLimits {
 public:
  struct QueuedFile {
    TableBacklogRef table;
    WriteQueue::Number number;
    WaitingFile file;
    bool has_spilled;
  };

  FileLimits(UplinkAccount& account, const std::vector<TableBacklogRef>& tables)
      : account_(account), here_(account.here), tables_(tables) {}

  std::vector<QueuedFile> files() const;  // oldest first, copies last
  Task<bool> make_room();                 // true: a file is about to be unlinked
  Task<void> enforce();

 private:
  Task<void> find_files_that_take_space();

  UplinkAccount& account_;
  UplinkShard& here_;
  const std::vector<TableBacklogRef>& tables_;
  uint64_t file_bytes_ = 0;  // this shard's part of UplinkShared::file_bytes
  Instant short_since_ = kNever, full_since_ = kNever, gives_way_until_;  // of the disk
};

}  // namespace ringlet
