// A table emptied in one shard: by TRUNCATE, or by a restore that puts files in the place of what is there. Nothing goes before the
// manifest has committed it; after an error all of it is still there.
#include <algorithm>
#include <utility>

#include "core/storage/engine.h"
#include "core/storage/engine_state.h"
#include "core/storage/log/flushed_positions.h"

namespace ringlet {

Task<void> Engine::quiesce(StoreRef store) {
  store->held = store->cancel_jobs = true;
  while (store->flushing || store->compacting > 0) co_await job_ended_.wait();
}

Task<Status> Engine::truncate(TableId table) {
  auto emptying = co_await begin_emptying(table);
  if (!emptying) co_return fail(Errc::truncate_failed, emptying.error().detail);
  Status done = co_await local_.edit_manifest(emptying->edit);
  if (done) show_emptied(*emptying, {});
  if (done) done = co_await clear_emptied(*emptying);
  end_emptying(*emptying);
  if (!done) co_return fail(Errc::truncate_failed, done.error().detail);
  co_return Status{};
}

Task<Result<Engine::Emptying>> Engine::begin_emptying(TableId table) {
  must_be_home();
  const StoreRef store = find(table);
  // Whoever empties a table takes turns with others: each resets `held` at its end.
  while (store && store->held && !store->dropped && !stopping_) co_await flush_done_.wait();
  if (store && !store->dropped && !stopping_) co_await quiesce(store);
  if (!store || store->dropped) co_return fail(Errc::not_found, "the table to truncate no longer exists");
  if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
  ++store->compacting;  // DROP waits until nothing counts as that
  // What is durable and visible now goes; a write still on its way to the log lands after it.
  freeze(*store);
  Emptying emptying{.store = store};
  emptying.memtables = {store->frozen.begin(), store->frozen.end()};
  LogPosition& through = emptying.flushed_through;
  through = std::max(store->flushed_through, store->flushed_before);
  // Of all of them: the last one may hold only writes that are in no log.
  for (const auto& memtable : store->frozen) through = std::max(through, memtable->log_through());
  ManifestEdit& edit = emptying.edit;
  edit.removed = files_of(*store);
  edit.outlives = true;
  if (through != LogPosition{})
    edit.flushed.push_back({table, shard_.raw, shard_count_, through.segment.raw, through.offset});
  emptying.log_end = log_->end();
  edit.flushed.push_back(truncation_note(table, shard_, emptying.log_end));
  // The commit log forgets the writes that go, and with them what their changes would be made of again.
  if (const Status kept = store->change_log ? co_await wait_until_flushed(store->change_log) : Status{}; !kept) {
    end_emptying(emptying);
    co_return fail(kept.error());
  }
  co_return emptying;
}

void Engine::show_emptied(const Emptying& emptying, const std::vector<std::shared_ptr<SstableReader>>& instead) {
  must_be_home();
  TableStore& store = *emptying.store;
  store.truncated_through = emptying.log_end;
  store.flushed_through = store.kept_through = emptying.flushed_through;
  // Writes that came since may have frozen further memtables behind those that go.
  const auto gone = static_cast<std::ptrdiff_t>(emptying.memtables.size());
  const std::vector later(store.frozen.begin() + gone, store.frozen.end());
  store.frozen.assign(emptying.memtables.begin(), emptying.memtables.end());
  release_memtables(store);
  store.frozen.assign(later.begin(), later.end());
  store.written.reset();
  if (const auto values = std::exchange(store.written_values, nullptr)) store.unused_values.push_back(values->id());
  swap_files(store, emptying.edit.removed, instead);
  store.rows->clear();
  note_backlog(store, instead.empty() ? BacklogChange::merged : BacklogChange::brought);
  if (!instead.empty()) want_compaction(store);
}

Task<Status> Engine::clear_emptied(const Emptying& emptying) {
  must_be_home();
  const TableId table = emptying.store->table->id;
  const std::vector<FileId>& dead = emptying.edit.removed;
  // Unlinked before TRUNCATE returns: were metadata.db lost later, a rebuild would take files that are still there for live data. Where
  // unlinking fails, metadata.db and schema.log still list them as dead.
  if (names_kept_ > 0)
    forget_files(table, dead);
  else if (!dead.empty())
    co_await unlink_files(table, dead);
  if (options_.keeper == nullptr) co_return Status{};
  FlushedThrough note = truncation_note(table, shard_, emptying.log_end);
  note.shard_count = shard_count_;
  co_return co_await options_.keeper->truncated(note);
}

void Engine::end_emptying(const Emptying& emptying) {
  must_be_home();
  TableStore& store = *emptying.store;
  MUST(store.compacting > 0);
  --store.compacting;
  if (!store.dropped) store.held = store.cancel_jobs = false;
  job_ended_.notify_all();
  compaction_wanted_.notify_all();
  flush_wanted_.notify_all();
  flush_done_.notify_all();
}

}  // namespace ringlet
