// Segment files of the commit log: their names, and a new one made ready beside the leader, so that the log does not wait
// for a file to be made while writers wait for the log.
//
// A segment that is handed out has room for all its bytes and a name that is on the medium: writing into it finds no full
// disk, and what is synced into it is found after a crash. Files of released segments are used again: their blocks are
// already written, so a sync costs no metadata. Which files count is in metadata.db (log_list.h), kept here.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/storage/log/log_errand.h"
#include "core/storage/log/log_list.h"

namespace ringlet {

inline constexpr std::string_view kLogFolder = "commitlog";
std::string log_segment_path(SegmentId id);                           // "commitlog/0000000000000042.log"
std::optional<SegmentId> log_segment_of(std::string_view file_name);  // of a name inside the folder

struct LogSegmentFile {
  SegmentId id;
  uint64_t bytes = 0;
  std::unique_ptr<File> file;
};

// What the leader asks for: a new segment of `bytes`, made from the file of a released one (`recycle`) or created, and
// other released files unlinked.
struct LogSegmentOrder {
  uint64_t bytes = 0;
  uint64_t enough_bytes = 0;  // will do where the disk has no room for `bytes`; 0: then fail
  std::optional<SegmentId> recycle;
  std::vector<SegmentId> unlink;
  LogList needed;  // the list for metadata.db, stored before any file is unlinked or renamed
};

// Used by the leader of the moment, one order at a time.
class LogSegmentMaker {
 public:
  LogSegmentMaker(Env& env, LocalStore& local) : env_(env), local_(local) {}

  bool started() const { return errand_.started(); }
  void start(LogSegmentOrder order);      // goes on beside the caller, on the local executor
  Task<Result<LogSegmentFile>> finish();  // waits for what was started
  // Stores the order's list and unlinks its files, and makes no segment. REQUIRES: !started()
  Task<Status> unlink_only(LogSegmentOrder order);

 private:
  Task<void> make(LogSegmentOrder order);
  Task<Result<LogSegmentFile>> made(LogSegmentOrder& order);
  Status make_folder();
  Status unlink(const std::vector<SegmentId>& released);
  Task<Result<SegmentId>> next_id();
  Result<std::unique_ptr<File>> recycle(SegmentId from, SegmentId to);
  static Status begin(File& file, SegmentId id);
  Result<LogSegmentFile> create(SegmentId id, const LogSegmentOrder& order);
  Result<std::unique_ptr<File>> try_to_create(SegmentId id, uint64_t bytes);

  Env& env_;
  LocalStore& local_;
  uint64_t next_id_ = 0, ids_end_ = 0;  // a block of ids that is ours for ever
  LogErrand errand_;
  std::optional<Result<LogSegmentFile>> result_;
};

}  // namespace ringlet
