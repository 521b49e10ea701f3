// Sstables that somebody deletes, moves or replaces while the node runs: the node still has them open, and puts them back.
//
// Always holds
//   - a file that is known to be damaged is left alone: whoever puts another one in its place knows why
//   - what lay in the place of a file that is put back is kept in quarantine/
#include <algorithm>

#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/storage/engine.h"
#include "core/storage/engine_jobs.h"
#include "core/storage/engine_state.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

constexpr uint64_t kCopyBytes = 256u << 10;

// A merge or TRUNCATE may have taken it away since somebody last looked: a dead file must not come back.
bool still_counts(const TableStore& store, const std::shared_ptr<SstableReader>& file) {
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

// Under an unfinished name first: what a crash leaves of it, the next start removes.
Task<Status> copy_back(CopyBack work) {
  const std::string path = sstable_path(work.table, work.id), name = path + std::string(kUnfinishedSuffix);
  CO_TRY_STATUS(make_folders(work.disk, work.table));
  CO_TRY(const bool other, work.disk.exists(path));
  if (other) CO_TRY_STATUS(quarantine_copy(work.disk, path));
  Status copied = co_await copy_to(work, name);
  if (copied) copied = work.disk.rename(name, path);
  if (!copied) (void)work.disk.remove(name);
  if (copied) copied = work.disk.sync_directory(sstable_folder(work.table));
  co_return copied;
}

}  // namespace

Task<void> Engine::look_after_files(const std::atomic<bool>& stopping) {
  must_be_home();
  std::vector<std::pair<StoreRef, std::shared_ptr<SstableReader>>> all, lost;
  for (const auto& [id, store] : tables_)
    for (const auto& file : *store->files)
      if (file->file() != nullptr) all.emplace_back(store, file);
  std::vector<bool> in_place(all.size(), true);
  const auto look = [&] {
    for (size_t i = 0; i < all.size(); ++i) in_place[i] = all[i].second->file()->in_place_now().value_or(true);
  };
  co_await run_on(env_.background, look);
  std::map<TableId, std::set<FileId>> by_table;
  for (size_t i = 0; i < all.size(); ++i) {
    const auto& [store, file] = all[i];
    if (in_place[i] || !still_counts(*store, file) || store->damaged_files().contains(file->id())) continue;
    by_table[store->table->id].insert(file->id());
    lost.push_back(all[i]);
  }
  for (const auto& [id, store] : tables_) tell_of_lost(*store, std::move(by_table[id]));
  for (const auto& [store, file] : lost) {
    if (stopping) co_return;
    if (co_await put_back(store, file, stopping)) store->lost.erase(file->id());
  }
}

void Engine::tell_of_lost(TableStore& store, std::set<FileId> lost) {
  if (lost.size() > store.lost.size())
    env_.log.error("storage",
                   "an external process deleted " + counted(lost.size(), "file") + " of " + store.table->keyspace +
                       "." + store.table->name +
                       " while the node was running: the node is rewriting the data from its open file handles");
  store.lost = std::move(lost);
}

// False: not now, or it went wrong, and is tried again at the next look.
Task<bool> Engine::put_back(StoreRef store, std::shared_ptr<SstableReader> file, const std::atomic<bool>& stopping) {
  const FileId id = file->id();
  const TableId table = store->table->id;
  if (!still_counts(*store, file)) co_return true;
  if (!store->may_compact() || store->busy.contains(id)) co_return false;
  JobHold hold(*store, {id}, jobs_, job_ended_);
  show(hold.entry, "rewrite of a deleted file");
  hold.entry.progress.bytes_total = file->statistics().file_bytes;
  Executor& home = *Executor::current();
  co_await env_.asked.hop();
  const auto there = SstableReader::open(env_.disk, table, id, SstableAccess::background, nullptr);
  const bool is_copy = there && (*there)->manifest() == file->manifest() &&
                       (*there)->statistics().file_bytes == file->statistics().file_bytes;
  CopyBack copy{env_.disk,
                *file->file(),
                table,
                id,
                file->statistics().file_bytes,
                [&] { return stopping || store->cancel_jobs; },
                hold.entry.progress};
  Status done = is_copy ? Status{} : co_await copy_back(std::move(copy));
  co_await home.hop();
  if (done) done = co_await open_again(store, {id});
  co_return done.has_value();
}

}  // namespace ringlet
