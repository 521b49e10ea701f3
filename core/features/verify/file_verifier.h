// FileVerifier: reads the node's sstables and metadata.db from the disk once a period, so that corruption is found while other copies
// are still intact. verify_schedule.h decides when and how fast.
//
// Always holds
//   - it takes no lock while it reads, and its memory does not grow with a file
//   - a file counts as corrupt only after three failed attempts
//   - a pass continues after a restart from its stored position, also inside a file
// On shard 0's executor.
#pragma once

#include <map>

#include "core/env/periodic_task.h"
#include "core/features/verify/verify_schedule.h"

namespace ringlet {

class Node;

class FileVerifier final : public PeriodicService {
 public:
  FileVerifier(Node& node, uint64_t every_seconds);  // 0: it reads nothing

  Task<Status> start() override;
  Task<Status> join() override;

  VerifyProgress progress() const;
  uint64_t every_seconds() const { return every_seconds_; }
  bool is_metadata_corrupt() const { return is_metadata_corrupt_; }
  Task<void> report_corrupt_copy(std::string path, Error error);  // in a snapshot or an incremental backup

 private:
  struct Listed {
    std::string path;
    bool is_live = false;
  };
  using Batch = std::map<FileKey, Listed>;

  Task<void> run() override;
  Task<void> continue_pass();
  Task<Result<Batch>> next_batch();
  Task<Status> check_file(std::string path, FileId id);
  Task<void> report(FileKey key, Listed file, Error error);
  Task<void> check_metadata();
  Task<void> forget_deleted_copies();
  void count_running_time();
  Instant next_store() const;
  Task<void> store();

  Node& node_;
  const uint64_t every_seconds_;
  VerifyProgress progress_;
  uint64_t total_bytes_ = 0;  // of the live files
  Instant started_at_{}, counted_at_{}, stored_at_{};
  bool is_stored_ = false, is_stored_in_pass_ = false;  // what metadata.db has
  bool is_metadata_corrupt_ = false;
};

}  // namespace ringlet
