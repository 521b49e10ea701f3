// FileRecovery: replaces a corrupt sstable of a table with one replica by the same file from a backup. Other tables heal from their replicas.
// It looks in the node's snapshots and incremental backups, at the destinations of its schedules, and in the directory of its last backup.
//
// Always holds
//   - the copy is the same file, so no row changes, and none that was deleted comes back
//   - a crash leaves the corrupt file or the intact one in place, and the next start continues from either
//   - a copy that has turned out to be corrupt is not downloaded again until the node restarts
// On shard 0's executor.
#pragma once

#include <map>
#include <set>

#include "core/env/periodic_task.h"
#include "core/features/backup/backup_repository.h"
#include "core/features/stores/store_threads.h"
#include "core/features/verify/verify_schedule.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class Node;

class FileRecovery final : public PeriodicService {
 public:
  FileRecovery(Node& node, OpenStore open, StoreThreads* threads);  // `transfers` may block for minutes

 private:
  struct Attempts {
    Instant next_at{};
    Duration pause{};
    std::vector<std::string> destinations;  // that the last one had; a new one is tried immediately
    std::set<ObjectId> rejected;            // the first objects of useless copies
  };
  struct Found {
    std::string source;  // for the log
    bool is_in_place = false;
    std::map<std::string, Error> corrupt_copies = {};  // by path
  };

  Task<void> run() override;
  Task<std::set<FileKey>> files_without_replica();
  std::vector<BackupTarget> targets() const;
  Task<Status> recover(ManifestFile file, std::vector<BackupTarget> targets, Attempts& attempts);
  // These two run on `transfers_`.
  Task<Result<Found>> find_copy(ManifestFile file, std::vector<BackupTarget> targets, Attempts& attempts);
  Task<Result<std::string>> download(ManifestFile file, BackupTarget target, Attempts& attempts);
  Task<Status> install(ManifestFile file, bool is_in_place);

  Node& node_;
  const OpenStore open_;
  StoreThreads* const threads_;
  std::map<FileKey, Attempts> attempts_;  // of the files that are corrupt now
};

}  // namespace ringlet
