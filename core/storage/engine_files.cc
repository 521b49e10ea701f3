// The engine's calls for files that others write or link: snapshots, restores, data sets and the split of foreign files.
#include "core/storage/compaction/write_throttle.h"
#include "core/storage/engine.h"
#include "core/storage/file_store.h"
#include "core/storage/write_journal.h"

namespace ringlet {

Result<std::shared_ptr<SstableReader>> Engine::open_file(const TableId& table, FileId id) {
  return files_->open(table, id);
}

SstableOptions Engine::output_options(const TableRef& table) const { return files_->output_options(table); }

Task<Result<std::vector<ManifestFile>>> Engine::flushed_files(TableId table) {
  CO_TRY_STATUS(co_await flush(table));
  co_return live_files(table);
}

Result<std::vector<ManifestFile>> Engine::live_files(const TableId& table) const {
  const StoreRef store = shard_->find(table);
  if (!store) return fail(Errc::not_found, "the table was dropped in the meantime");
  std::vector<ManifestFile> files;
  for (const auto& file : *store->files) files.push_back(manifest_file(table, *file));
  return files;
}

void Engine::keep_names() { files_->pause_unlinking(); }

void Engine::let_names_go() { files_->resume_unlinking(); }

void Engine::forget_files(const TableId& table, const std::vector<FileId>& dead) {
  files_->unlink_in_background(table, dead);
}

Task<Result<TableLock>> Engine::lock_table(TableId table) {
  shard_->must_be_home();
  const StoreRef store = shard_->find(table);
  if (!store) co_return fail(Errc::not_found, "the table was dropped in the meantime");
  co_await shard_->wait_until_open(store);
  if (shard_->stopping) co_return fail(Errc::cancelled, "the node is shutting down");
  if (store->dropped) co_return fail(Errc::not_found, "the table was dropped in the meantime");
  co_return TableLock(*shard_, store, TableLock::Mode::shared);
}

Result<TableLock> Engine::try_lock_to_replace(TableId table, FileId file) {
  shard_->must_be_home();
  const StoreRef store = shard_->find(table);
  if (!store || !store->has_file(file)) return fail(Errc::not_found, "the file to split no longer exists");
  if (store->lock.has_jobs() || store->lock.is_closed())
    return fail(Errc::busy, "the table is being compacted or truncated");
  TableLock lock(*shard_, store, TableLock::Mode::exclusive);
  lock.take();
  return lock;
}

void Engine::add_files(const TableLock& lock, const std::vector<std::shared_ptr<SstableReader>>& files) {
  shard_->must_be_home();
  MUST(static_cast<bool>(lock));
  TableStore& store = *lock.store();
  store.replace_files({}, files);
  if (journal_) journal_->record_table(store.table->id);
  store.rows->clear();
  throttle_->files_changed(store, FileChange::imported);
  shard_->request_compaction(store);
}

void Engine::replace_file(const TableLock& lock, FileId file, std::shared_ptr<SstableReader> replacement) {
  shard_->must_be_home();
  MUST(lock && lock.mode() == TableLock::Mode::exclusive);
  TableStore& store = *lock.store();
  Files added;
  if (replacement) added.push_back(std::move(replacement));
  store.replace_files({file}, added);
  store.rows->clear();  // the row cache may hold rows that a salvaged file lacks
  throttle_->files_changed(store, FileChange::imported);
  for (size_t at = 0; shard_->cache.forget(file, at);) continue;
  shard_->request_compaction(store);
}

}  // namespace ringlet
