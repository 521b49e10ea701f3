// Restores a downloaded backup on a disk that has no room for a second copy. Each file is moved to its table and adopted in place.
//
// Always holds
//   - only downloaded files are changed. Those of other snapshots are links to files that are in use
//   - a file has durably lost its name in the download before it is changed, so what the download still has is intact
//   - the transaction that commits the files records the download or the job, so a repeated restore neither fetches nor commits them again
#include <algorithm>

#include "core/env/run_on.h"
#include "core/snapshot/restore.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {

constexpr const char* kCommittedSetting = "committed-restore";

bool Restore::is_download() const {
  const auto is_of_part = [](const Copy& copy) { return copy.file->part != 0; };
  return is_transfer_snapshot(request_.snapshot) && !copies_.empty() && std::ranges::all_of(copies_, is_of_part);
}

// With the tables, because a ring that repeats a restore with `replace` swaps in new ones.
Bytes Restore::commit_mark() const {
  Bytes mark = request_.snapshot;
  if (control_.job) mark += control_.job->bytes();
  for (const RestoreTarget& target : targets_) mark += target.to->id.bytes();
  return mark;
}

// The mark is followed by the name of the snapshot of what was replaced.
Task<Result<bool>> Restore::has_committed() {
  CO_TRY(const auto committed, co_await parts_.local.setting(kCommittedSetting));
  const Bytes mark = commit_mark();
  if (!committed || !committed->starts_with(mark)) co_return false;
  told_.kept = committed->substr(mark.size());
  co_return true;
}

void Restore::note_committed(ManifestEdit& edit) const {
  if (consumes_download_ || control_.job) edit.settings.emplace_back(kCommittedSetting, commit_mark() + told_.kept);
}

// Files are also absent if the store has lost them and the request is `incomplete`. They are then tried once more.
Task<Status> Restore::complete_download() {
  const auto is_absent = [this](const Copy& copy) {
    return !parts_.env.disk.exists(path_of(*copy.file)).value_or(true);
  };
  const auto look = [&] { return std::ranges::any_of(copies_, is_absent); };
  if (!co_await run_on(parts_.env.background, look)) co_return Status{};
  const Snapshots::Download download = all_.download_again_;
  if (!download) co_return fail(Errc::unavailable, "the node is not ready to download the backup's files again");
  co_return co_await download(request_.snapshot);
}

// Returns the file's new path, at which SstableAdoption changes it in place.
Result<std::string> Restore::move_download(const Copy& copy) {
  MUST(consumes_download_ && copy.file->part != 0);
  Disk& disk = parts_.env.disk;
  const TableId& table = copy.target->to->id;
  const std::string from = path_of(*copy.file);
  std::string to = sstable_path(table, copy.id) + std::string(kUnfinishedSuffix);
  TRY_STATUS(make_sstable_folder(disk, table));
  TRY_STATUS(disk.rename(from, to));
  if (Status synced = disk.sync_directory(from.substr(0, from.rfind('/'))); !synced) {
    std::ignore = disk.remove(to);  // or else the next start does
    return fail(std::move(synced).error());
  }
  return to;
}

}  // namespace ringlet
