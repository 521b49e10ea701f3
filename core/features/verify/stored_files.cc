// The snapshot that a remote backup's job is transferring is left out, because the job checks its files.
#include "core/features/verify/stored_files.h"

#include "core/snapshot/backup_folder.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet {

void visit_local_copies(Disk& disk, const std::function<void(const FileKey&, std::string path)>& visit) {
  for (const std::string& name : snapshot_names(disk).value_or(std::vector<std::string>{})) {
    if (is_transfer_snapshot(name)) continue;
    const auto snapshot = read_snapshot(disk, name);
    if (!snapshot) continue;
    for (const SnapshotFile& file : snapshot->files)
      visit({file.id, file.table}, snapshot_file_path(name, file.table, file.id));
  }
  for (const uint64_t run : backup_run_numbers(disk, kBackupsFolder).value_or(std::vector<uint64_t>{})) {
    auto files = files_in_backup_run(disk, kBackupsFolder, run);
    if (!files) continue;
    const size_t table_at = backup_run_folder(kBackupsFolder, run).size() + 1;
    for (auto& [id, path] : *files)
      if (const auto table = parse_uuid(std::string_view(path).substr(table_at, path.rfind('/') - table_at)))
        visit({id, *table}, std::move(path));
  }
}

}  // namespace ringlet
