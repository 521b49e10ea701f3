// Starts and stops the engine: opens the tables' files, replays the commit log, and runs the background loops.
#include <algorithm>

#include "core/base/error_payload.h"
#include "core/data/keys.h"
#include "core/data/logged_mutation.h"
#include "core/storage/change_feed.h"
#include "core/storage/compaction/compactor.h"
#include "core/storage/compaction/space_reclaimer.h"
#include "core/storage/engine.h"
#include "core/storage/flusher.h"
#include "core/storage/index/index_builder.h"
#include "core/storage/log/flushed_positions.h"
#include "core/storage/many_tables.h"
#include "core/storage/retention/cutter.h"
#include "core/storage/series_index/series_indexer.h"
#include "core/storage/sstable/sstable_unreadable.h"

namespace ringlet {
namespace {

// The error that reads get where a live file cannot be opened.
Error why_unreadable(const std::string& path, const Error& error) {
  if (error.code == Errc::not_found)
    return with_advice(Errc::corrupt, path + " is missing, though metadata.db lists it",
                       ": put it back and run `ringlet verify`, or run `ringlet scrub` to accept the loss of its data");
  if (error.code == Errc::io)
    return with_advice(
        Errc::corrupt, error.detail,
        ": check the disk; once the file is readable, `ringlet verify` puts it back into use without a restart");
  return with_advice(
      Errc::corrupt, error.detail,
      "; `ringlet verify` checks whether the file is readable again, `ringlet scrub` quarantines it with its data");
}

// Returns a file of an in_memory table that is not pinned in the block cache yet. Unpins the files of other tables on the way.
std::shared_ptr<SstableReader> next_to_pin(ShardStore& shard) {
  for (const auto& [id, store] : shard.tables) {
    const bool in_memory = store->table->options.in_memory;
    if (!std::exchange(store->has_pins, in_memory) && !in_memory) continue;
    for (const auto& file : *store->files) {
      const bool pinned = shard.cache.pinned(file->id());
      if (in_memory && !pinned) return file;
      if (!in_memory && pinned) shard.cache.unpin(file->id());
    }
  }
  return nullptr;
}

// Keeps the blocks of in_memory tables in the cache. It ignores read errors, which the reads of those rows report.
Task<void> pin_loop(ShardStore& shard) {
  const RequestContext context{shard.env.clock};
  while (!shard.stopping) {
    if (const auto file = next_to_pin(shard)) {
      shard.cache.pin(file->id());
      (void)co_await file->fill_cache(context, shard.stopping);
    } else {
      co_await shard.job_ended.wait();
      co_await pause_before_scan(shard);
    }
  }
}

}  // namespace

Status Engine::open_table(TableRef table, const ManifestState& manifest) {
  MUST(shard_->home == nullptr);
  const TableId id = table->id;
  shard_->manifest = manifest.id;
  create_table(std::move(table));
  const StoreRef store = shard_->find(id);
  std::vector<std::shared_ptr<SstableReader>> files;
  for (const ManifestFile& file : manifest.live) {
    if (file.table != id) continue;
    if (file.shard_count == shard_->shard_count && file.shard != shard_->id.raw) continue;
    auto opened = open_file(id, file.id);
    if (!opened && opened.error().code == Errc::io) opened = open_file(id, file.id);   // flash may fail once
    if (!opened && opened.error().code == Errc::invalid) return fail(opened.error());  // written by another version
    // One damaged file does not keep the node from starting. Reads that may need that file get an error.
    if (!opened) {
      const Error why = why_unreadable(sstable_path(id, file.id), opened.error());
      shard_->mark_damaged(*store, file.id, why);
      opened = unreadable_sstable(file, manifest.id, why);
    }
    TRY(auto reader, std::move(opened));
    files.push_back(std::move(reader));
  }
  store->replace_files({}, files);
  index_builder_->open_files(*store, manifest);
  series_indexer_->open_files(*store, manifest);
  throttle_->files_changed(*store, FileChange::imported);
  ManifestState of_table;
  for (const FlushedThrough& flushed : manifest.flushed)
    if (flushed.table == id) of_table.flushed.push_back(flushed);
  const FlushedPositions positions(of_table);
  store->truncated_through = positions.truncated_through(id);
  store->flushed_through = positions.of(id, shard_->id, shard_->shard_count);
  store->flushed_before = positions.highest(id);
  return {};
}

bool Engine::remember_damage(TableId table, FileId file) {
  MUST(shard_->home == nullptr);
  const StoreRef store = shard_->find(table);
  return store && store->has_file(file) && store->damaged.insert(file).second;
}

Status Engine::replay(Mutation mutation, LogPosition end, uint64_t bytes) {
  MUST(shard_->home == nullptr);
  const StoreRef store = shard_->find(mutation.table);
  MUST(store != nullptr);
  Bytes prefix;
  append_partition_prefix(mutation.token, mutation.partition_key, prefix);
  const size_t before = store->active->bytes();
  last_ = Sequence{last_.raw + 1};
  store->active->apply(mutation, prefix, last_, Sequence{0});
  store->active->use_log(end, bytes);
  if (store->feed != nullptr || store->change_log) {
    Bytes encoded;
    ByteWriter out(encoded);
    encode_mutation_body(mutation, out);
    if (store->feed != nullptr) store->feed->written(store->table, store->active.get(), encoded, end);
    if (store->change_log)
      shard_->active_bytes += log_change(*store, encoded, end, shard_->env.clock.wall(), last_, Sequence{0});
  }
  shard_->active_bytes += store->active->bytes() - before;
  return {};
}

bool Engine::replay_full() const { return flusher_->is_replay_full(); }

Task<Status> Engine::flush_replayed(CommitLog& log, Uuid manifest) {
  MUST(shard_->home == nullptr);
  shard_->log = &log;
  shard_->manifest = manifest;
  co_return co_await flusher_->flush_replayed();
}

void Engine::run(CommitLog& log, Uuid manifest) {
  MUST(shard_->home == nullptr && Executor::current() != nullptr);
  shard_->log = &log;
  shard_->manifest = manifest;
  shard_->home = Executor::current();
  shard_->started = shard_->env.clock.now();
  for (const auto& [id, store] : shard_->tables) store->note_start();
  shard_->fit_cache();
  flusher_->relieve_memory();
  TaskGroup& background = shard_->background;
  background.spawn(write_loop());
  background.spawn(flusher_->run());
  background.spawn(pin_loop(*shard_));
  background.spawn(index_builder_->run());
  background.spawn(series_indexer_->run());
  background.spawn(reclaimer_->run());
  background.spawn(cutter_->run());
  if (!shard_->options.compaction) return;
  background.spawn(compactor_->loop(Compactor::Lane::any));
  background.spawn(compactor_->loop(Compactor::Lane::small));
}

Task<Status> Engine::stop(Instant deadline) {
  shard_->must_be_home();
  // This stops the compactions of all shards: flushes go first, and this shard's loops may be waiting for another shard's turn.
  shard_->budget->stop();
  co_await flusher_->drain(deadline);
  shard_->stopping = true;
  write_wanted_.notify_all();
  shard_->job_ended.notify_all();
  shard_->flush_wanted.notify_all();
  shard_->compaction_wanted.notify_all();
  shard_->flush_done.notify_all();
  shard_->disk_full.notify_all();
  co_await shard_->background.join();
  co_return Status{};
}

}  // namespace ringlet
