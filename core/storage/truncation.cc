// The steps that empty a table in one shard.
#include "core/storage/truncation.h"

#include <algorithm>
#include <utility>

#include "core/storage/engine.h"
#include "core/storage/flusher.h"
#include "core/storage/log/flushed_positions.h"
#include "core/storage/table_removals.h"

namespace ringlet {

Task<Status> Truncation::prepare(TableId table) {
  shard_->must_be_home();
  MUST(!lock_);
  const StoreRef store = shard_->find(table);
  if (store) co_await shard_->wait_until_open(store);
  if (store && !store->dropped && !shard_->stopping) {
    lock_ = TableLock(*shard_, store, TableLock::Mode::closing);
    co_await lock_.wait_and_take();
  }
  if (!store || store->dropped) co_return fail(Errc::not_found, "the table to truncate no longer exists");
  if (shard_->stopping) co_return fail(Errc::cancelled, "the node is shutting down");

  // What is visible now goes. A write that is still on its way to the commit log lands after the truncation.
  flusher_->freeze(*store);
  memtables_ = store->frozen.size();
  flushed_through_ = std::max(store->flushed_through, store->flushed_before);
  // All memtables count, because the last one may hold only writes that are not logged.
  for (const auto& memtable : store->frozen) flushed_through_ = std::max(flushed_through_, memtable->log_through());
  log_end_ = shard_->log->end();
  edit_.removed = store->file_ids();
  edit_.outlives = true;
  if (flushed_through_ != LogPosition{})
    edit_.flushed.push_back(
        {table, shard_->id.raw, shard_->shard_count, flushed_through_.segment.raw, flushed_through_.offset});
  edit_.flushed.push_back(truncation_note(table, shard_->id, log_end_));
  mark_removal(*store, std::to_string(log_end_.segment.raw) + ":" + std::to_string(log_end_.offset), edit_);
  // Replay skips the truncated writes, so it could not recreate their rows in the change log.
  if (store->change_log) CO_TRY_STATUS(co_await flusher_->wait_until_flushed(store->change_log));
  // Only a flush leaves an uplink a file with its unsent writes. The rows go even if that fails, because the disk may be full.
  if (store->feed != nullptr)
    if (Status flushed = co_await flush(); !flushed && (store->dropped || shard_->stopping)) co_return flushed;
  co_return Status{};
}

// The Flusher writes the memtables although the table is closed. It stops at the first failure.
Task<Status> Truncation::flush() {
  if (memtables_ == 0) co_return Status{};
  TableStore& store = *lock_.store();
  MUST(memtables_ <= store.frozen.size() && store.flush.owed == 0);
  const uint64_t flushes_before = store.counts.flushes;
  store.flush.owed = memtables_;
  flusher_->request(store);
  while (store.flush.owed > 0 && !store.dropped && !shard_->stopping) co_await shard_->flush_done.wait();
  if (std::exchange(store.flush.owed, 0) > 0)
    co_return store.dropped ? fail(Errc::not_found, "the table to truncate no longer exists")
                            : fail(Errc::cancelled, "the node is shutting down");
  memtables_ -= static_cast<size_t>(store.counts.flushes - flushes_before);
  edit_.removed = store.file_ids();
  if (memtables_ == 0) co_return Status{};
  MUST(store.flush.error.has_value());
  co_return fail(*store.flush.error);
}

Task<Result<std::vector<ManifestFile>>> Truncation::flushed_files() {
  shard_->must_be_home();
  CO_TRY_STATUS(co_await flush());
  const TableStore& store = *lock_.store();
  std::vector<ManifestFile> files;
  for (const auto& file : *store.files) files.push_back(manifest_file(store.table->id, *file));
  co_return files;
}

Task<Status> Truncation::save_if_asked() {
  auto& savers = lock_.store()->truncation_savers;
  if (savers.empty()) co_return Status{};
  const TruncationSaver saver = std::move(savers.back());
  savers.pop_back();
  CO_TRY(auto files, co_await flushed_files());
  co_return co_await saver(std::move(files));
}

void Truncation::publish(const std::vector<std::shared_ptr<SstableReader>>& replacements) {
  shard_->must_be_home();
  MUST(static_cast<bool>(lock_));
  TableStore& store = *lock_.store();
  store.truncated_through = log_end_;
  store.flushed_through = store.kept_through = flushed_through_;
  flusher_->discard(store, memtables_);
  if (const auto index_file = std::exchange(store.flush.written, {}).index_file)
    store.index_files.unused.push_back(index_file->id());
  store.replace_files(edit_.removed, replacements);
  store.rows->clear();
  throttle_->files_changed(store, replacements.empty() ? FileChange::compacted : FileChange::imported);
  if (!replacements.empty()) shard_->request_compaction(store);
}

// TRUNCATE waits for the unlinks, because a rebuild after the loss of metadata.db would take remaining files for live data. If an
// unlink fails, metadata.db and schema.log still list the file as dead.
Task<Status> Truncation::unlink_files() const {
  shard_->must_be_home();
  const TableId table = lock_.store()->table->id;
  co_await files_->unlink(table, edit_.removed);
  if (shard_->options.keeper == nullptr) co_return Status{};
  FlushedThrough note = truncation_note(table, shard_->id, log_end_);
  note.shard_count = shard_->shard_count;
  co_return co_await shard_->options.keeper->truncated(note);
}

Task<void> save_next_truncation(Engine& engine, TableId table, TruncationSaver saver) {
  constexpr size_t kSaversMax = 64;
  const auto lock = co_await engine.lock_table(table);
  if (!lock) co_return;
  auto& savers = lock->store()->truncation_savers;
  if (savers.size() == kSaversMax) savers.erase(savers.begin());
  savers.push_back(std::move(saver));
}

Task<void> seal_table(Engine& engine, TableId table) {
  if (const auto lock = co_await engine.lock_table(table)) lock->store()->sealed = true;
}

Task<void> wait_for_logged_writes(Engine& engine, const Clock& clock, TableId table) {
  constexpr Duration kWaitMax = seconds(5), kBetweenLooks = millis(1);
  const auto lock = co_await engine.lock_table(table);
  if (!lock) co_return;
  const TableStore& store = *lock->store();
  const uint64_t begun = store.writes_begun;
  const Instant deadline = clock.now() + kWaitMax;
  while (store.writes_ended < begun && clock.now() < deadline)
    co_await Executor::current()->sleep_until(clock.now() + kBetweenLooks);
}

}  // namespace ringlet
