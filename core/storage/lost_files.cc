// Restores sstables that another process deletes, moves or replaces while the node runs. The node still has them open and copies them
// back from its file handles.
//
// Always holds
//   - a file that is known to be damaged is left alone, because an operator may be replacing it on purpose
//   - a file that is found in the place of a restored one is kept in quarantine/
#include <algorithm>

#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/storage/file_maintenance.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

constexpr uint64_t kCopyBytes = 256u << 10;

// A compaction or TRUNCATE may have removed the file since the last check, and a dead file must not come back.
bool is_live(const TableStore& store, const std::shared_ptr<SstableReader>& file) {
  return !store.dropped && std::ranges::find(*store.files, file) != store.files->end();
}

struct CopyBack {
  Disk& disk;
  File& from;
  TableId table;
  FileId id;
  uint64_t bytes;
  std::function<bool()> stopped;
  CompactionProgress& progress;
};

Status make_folders(Disk& disk, const TableId& table) {
  TRY_STATUS(disk.make_directory("sstables"));
  TRY_STATUS(disk.sync_directory(""));
  return make_sstable_folder(disk, table);
}

Task<Status> copy_to(CopyBack& work, const std::string& name) {
  CO_TRY(const auto to, work.disk.open(name, OpenMode::create));
  for (uint64_t at = 0; at < work.bytes;) {
    if (work.stopped()) co_return fail(Errc::cancelled, "the node is shutting down, or the table is being dropped");
    Bytes part(std::min(kCopyBytes, work.bytes - at), '\0');
    CO_TRY(const size_t read, work.from.read_now(at, part));
    if (read == 0) co_return fail(Errc::corrupt, name + ": the source file is truncated");
    CO_TRY_STATUS(to->write_now(at, BytesView(part).substr(0, read)));
    at += read;
    work.progress.bytes_done = at;
    co_await Executor::current()->yield_if_due();
  }
  co_return to->sync_now();
}

// Copies under a temporary name, which the next start removes after a crash.
Task<Status> copy_back(CopyBack work) {
  const std::string path = sstable_path(work.table, work.id), name = path + std::string(kUnfinishedSuffix);
  CO_TRY_STATUS(make_folders(work.disk, work.table));
  CO_TRY(const bool other, work.disk.exists(path));
  if (other) CO_TRY_STATUS(quarantine_copy(work.disk, path));
  Status copied = co_await copy_to(work, name);
  if (copied) copied = work.disk.rename(name, path);
  if (!copied) std::ignore = work.disk.remove(name);
  if (copied) copied = work.disk.sync_directory(sstable_folder(work.table));
  co_return copied;
}

void report_lost(Log& log, TableStore& store, std::set<FileId> lost) {
  if (lost.size() > store.lost.size())
    log.error("storage", "an external process deleted " + counted(lost.size(), "file") + " of " + store.name() +
                             " while the node was running: the node is rewriting the data from its open file handles");
  store.lost = std::move(lost);
}

}  // namespace

Task<void> FileMaintenance::restore_lost_files(const std::atomic<bool>& stopping) {
  shard_.must_be_home();
  std::vector<std::pair<StoreRef, std::shared_ptr<SstableReader>>> all, lost;
  for (const auto& [id, store] : shard_.tables)
    for (const auto& file : *store->files)
      if (file->file() != nullptr) all.emplace_back(store, file);
  std::vector<bool> in_place(all.size(), true);
  const auto look = [&] {
    for (size_t i = 0; i < all.size(); ++i) in_place[i] = all[i].second->file()->in_place_now().value_or(true);
  };
  co_await run_on(shard_.env.background, look);
  std::map<TableId, std::set<FileId>> by_table;
  for (size_t i = 0; i < all.size(); ++i) {
    const auto& [store, file] = all[i];
    if (in_place[i] || !is_live(*store, file) || store->damaged_files().contains(file->id())) continue;
    by_table[store->table->id].insert(file->id());
    lost.push_back(all[i]);
  }
  for (const auto& [id, store] : shard_.tables) report_lost(shard_.env.log, *store, std::move(by_table[id]));
  for (const auto& [store, file] : lost) {
    if (stopping) co_return;
    if (co_await restore(store, file, stopping)) store->lost.erase(file->id());
  }
}

// Returns false if the table is busy or the copy failed. The next check tries again.
Task<bool> FileMaintenance::restore(StoreRef store, std::shared_ptr<SstableReader> file,
                                    const std::atomic<bool>& stopping) {
  const FileId id = file->id();
  const TableId table = store->table->id;
  if (!is_live(*store, file)) co_return true;
  if (!store->admits_jobs() || store->lock.is_claimed(id)) co_return false;
  RunningJob job(jobs_, store, {id});
  job.show("rewrite of a deleted file");
  job.progress.bytes_total = file->statistics().file_bytes;
  Executor& home = *Executor::current();
  co_await shard_.env.asked.hop();
  const auto there = SstableReader::open(shard_.env.disk, table, id, SstableAccess::background, nullptr);
  const bool is_copy = there && (*there)->manifest() == file->manifest() &&
                       (*there)->statistics().file_bytes == file->statistics().file_bytes;
  CopyBack copy{shard_.env.disk,
                *file->file(),
                table,
                id,
                file->statistics().file_bytes,
                [&] { return stopping || store->lock.cancelled(); },
                job.progress};
  Status done = is_copy ? Status{} : co_await copy_back(std::move(copy));
  co_await home.hop();
  if (done) done = co_await reopen(store, {id});
  co_return done.has_value();
}

}  // namespace ringlet
