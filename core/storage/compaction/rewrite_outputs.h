// RewriteOutputs: the files that one merge or cut writes, one after the other. Reading a large file back takes long, so a file is closed
// within a step of the job, and finished in steps of its own.
//
// Always holds
//   - at most one file is open and one is closed
//   - all files are removed, unless take() has handed them over
#pragma once

#include <memory>
#include <vector>

#include "core/storage/compaction/compaction_run.h"

namespace ringlet {

class RewriteOutputs {
 public:
  RewriteOutputs(Disk& disk, TableRef table, SstableOptions options, std::vector<FileId> ids);
  ~RewriteOutputs();
  RewriteOutputs(const RewriteOutputs&) = delete;
  RewriteOutputs& operator=(const RewriteOutputs&) = delete;

  bool can_open() const { return next_id_ < ids_.size(); }
  Status open();                                                    // REQUIRES: can_open(), and no file is open
  SstableWriter* writer() const { return open_.get(); }             // null: no file is open
  Status add_run(const RowRun& run, std::vector<FileId>* damaged);  // a corrupt run adds its file to `damaged`
  Status close();                                                   // the open file, if there is one
  bool has_closed() const { return closed_ != nullptr; }            // the job should end its step
  Task<Status> finish_closed(CompactionPause& pause);               // between two steps of the job
  uint64_t bytes() const;                                           // of all files so far
  std::vector<CompactionOutput> take();                             // REQUIRES: all files are finished

 private:
  Status finish_closed_now();

  Disk& disk_;
  const TableRef table_;
  SstableOptions options_;
  const std::vector<FileId> ids_;
  size_t next_id_ = 0;
  std::unique_ptr<SstableWriter> open_, closed_;
  std::vector<CompactionOutput> finished_;
  uint64_t finished_bytes_ = 0;
};

}  // namespace ringlet
