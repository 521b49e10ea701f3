// The engine's parts, its tables (create, alter, drop, truncate) and its counts. Start-up, writes and reads are in engine_startup.cc,
// engine_write.cc and engine_read.cc.
#include "core/storage/engine.h"

#include <algorithm>

#include "core/data/value_index.h"
#include "core/storage/compaction/compactor.h"
#include "core/storage/compaction/space_reclaimer.h"
#include "core/storage/file_maintenance.h"
#include "core/storage/flusher.h"
#include "core/storage/index/index_builder.h"
#include "core/storage/index/index_lookup.h"
#include "core/storage/log/reading_codec.h"
#include "core/storage/retention/cutter.h"
#include "core/storage/series_index/series_indexer.h"
#include "core/storage/truncation.h"

namespace ringlet {

Engine::Engine(Env& env, ShardId shard, uint16_t shard_count, LocalStore& local, EngineOptions options)
    : shard_(std::make_unique<ShardStore>(env, shard, shard_count, local, std::move(options))),
      files_(std::make_unique<FileStore>(*shard_)),
      jobs_(std::make_unique<JobList>(*shard_)),
      throttle_(std::make_unique<WriteThrottle>(*shard_)),
      flusher_(std::make_unique<Flusher>(*shard_, *files_, *throttle_)),
      compactor_(std::make_unique<Compactor>(*shard_, *files_, *jobs_, *throttle_)),
      index_builder_(std::make_unique<IndexBuilder>(*shard_, *files_, *jobs_)),
      series_indexer_(std::make_unique<SeriesIndexer>(*shard_, *files_)),
      maintenance_(std::make_unique<FileMaintenance>(*shard_, *files_, *jobs_, *throttle_, *compactor_)),
      reclaimer_(std::make_unique<SpaceReclaimer>(*shard_, *flusher_, *compactor_)),
      cutter_(std::make_unique<Cutter>(*shard_, *files_, *jobs_, *throttle_, *flusher_, *compactor_)),
      codec_(std::make_unique<ReadingCodec>()),
      large_rows_bits_(shard_->large_rows_bits),
      scan_memory_(*env.shards[shard.raw], shard_->options.read_bytes / 2),
      partition_memory_(*env.shards[shard.raw], shard_->options.read_bytes / 2) {}

Engine::~Engine() { MUST(pins_.empty()); }

// --- tables ---------------------------------------------------------------------------------------------------------

void Engine::create_table(TableRef table) {
  shard_->must_be_home();
  MUST(!shard_->tables.contains(table->id));
  const TableId id = table->id;
  const StoreRef store = std::make_shared<TableStore>(std::move(table), shard_->cache);
  shard_->tables.emplace(id, store);
  cutter_->configure(*store);
  // A table and its change log come in either order.
  if (is_change_log(id)) {
    store->stream = change_stream(shard_->manifest, shard_->id, shard_->shard_count);
    if (const StoreRef base = shard_->find(base_id_of(*store->table))) base->change_log = store;
  } else if (store->table->options.cdc) {
    for (const auto& [other_id, other] : shard_->tables)
      if (is_change_log(other_id) && base_id_of(*other->table) == id) store->change_log = other;
  }
  if (store->table->options.memtable_flush_period_in_ms > 0) shard_->flush_wanted.notify_all();
}

void Engine::alter_table(TableRef table) {
  shard_->must_be_home();
  if (const StoreRef store = shard_->find(table->id)) {
    const std::shared_ptr<const ValueIndex> before = store->index;
    const bool has_new_fields = std::ranges::any_of(table->star(), [&](const Column* column) {
      const Column* old = store->table->find(column->name);
      return old != nullptr && !same_type(*old->type, *column->type);
    });
    store->table = std::move(table);
    store->configure();
    cutter_->configure(*store);
    if (!store->index) store->index_files.by_data_file.clear();
    // What is in memory has no entries for a new index: on flash it gets some. And a memtable indexes by the types that it began with.
    if (store->index && (!before || has_new_fields || before->entries()->name != store->index->entries()->name)) {
      flusher_->freeze(*store);
      if (store->active->empty()) store->active = std::make_shared<Memtable>(store->table);
      if (!store->frozen.empty()) flusher_->request(*store);
    }
    // The memtable of a table without writes would keep the old definition in memory for good.
    if (store->active->empty() && store->active->log_uses().empty())
      store->active = std::make_shared<Memtable>(store->table);
    throttle_->files_changed(*store, FileChange::flushed);
  }
  shard_->job_ended.notify_all();     // for the cache pins: in_memory may have changed
  shard_->flush_wanted.notify_all();  // for the Flusher: the flush period may have changed
}

Task<Status> Engine::drop_table(TableId table) {
  shard_->must_be_home();
  const StoreRef store = shard_->find(table);
  if (!store) co_return Status{};
  store->dropped = store->sealed = true;
  shard_->tables.erase(table);
  shard_->flush_done.notify_all();  // a Truncation may be waiting for a flush, which will not come
  store->change_log = nullptr;
  if (const StoreRef base = shard_->find(base_id_of(*store->table)); base && base->change_log == store)
    base->change_log = nullptr;
  throttle_->table_dropped(*store);
  TableLock lock(*shard_, store, TableLock::Mode::closing);
  co_await lock.wait_and_take();
  const std::vector<FileId> data_files = store->file_ids();
  std::vector<FileId> index_files = std::exchange(store->index_files.unused, {});
  for (const auto& one : store->index_files.open) index_files.push_back(one->file->id());
  if (const auto& written = store->flush.written.index_file) index_files.push_back(written->id());
  store->series.discard();
  const std::vector<FileId> series_files = std::exchange(store->series.unused, {});
  ManifestEdit edit;
  edit.dropped_tables.push_back(table);
  edit.removed = data_files;
  edit.removed.insert(edit.removed.end(), index_files.begin(), index_files.end());
  edit.removed.insert(edit.removed.end(), series_files.begin(), series_files.end());
  const Status committed = co_await shard_->local.edit_manifest(std::move(edit));
  // The catalog has dropped the table already: no start replays its records, nor counts its files.
  flusher_->freeze(*store);
  flusher_->discard(*store, store->frozen.size());
  if (committed) {
    files_->unlink_in_background(table, data_files);
    files_->unlink_in_background(entries_of(table), index_files);
    files_->unlink_in_background(series_index_of(table), series_files);
  } else {
    for (const FileId id : data_files) files_->add_uncommitted(table, id);
    for (const FileId id : index_files) files_->add_uncommitted(entries_of(table), id);
    for (const FileId id : series_files) files_->add_uncommitted(series_index_of(table), id);
  }
  co_return committed;
}

Task<Result<Truncation>> Engine::prepare_truncation(TableId table) {
  Truncation truncation(*shard_, *files_, *throttle_, *flusher_);
  CO_TRY_STATUS(co_await truncation.prepare(table));
  co_return truncation;
}

Task<Status> Engine::truncate(TableId table) {
  Truncation truncation(*shard_, *files_, *throttle_, *flusher_);
  Status done = co_await truncation.prepare(table);
  if (done) done = co_await truncation.save_if_asked();
  if (done) done = co_await shard_->local.edit_manifest(truncation.edit());
  if (done) {
    truncation.publish({});
    done = co_await truncation.unlink_files();
  }
  if (!done) co_return fail(Errc::truncate_failed, done.error().detail);
  co_return Status{};
}

// --- work that the parts do -----------------------------------------------------------------------------------------

Task<Status> Engine::flush(TableId table) { return flusher_->flush(table); }

Task<Status> Engine::flush_together(std::span<const TableRef> tables) { return flusher_->flush_together(tables); }

void Engine::resize_cache(size_t bytes) {
  shard_->must_be_home();
  MUST(bytes <= shard_->options.cache_bytes);
  shard_->cache_bytes_max = bytes;
  shard_->fit_cache();
}

void Engine::on_log_pressure(TableId table) {
  shard_->must_be_home();
  if (const StoreRef store = shard_->find(table)) {
    flusher_->freeze(*store);
    flusher_->request(*store);
  }
}

Task<Status> Engine::compact(TableId table) {
  CO_TRY_STATUS(co_await flush(table));
  co_return co_await compactor_->compact_major(table);
}

Task<Result<FileWorkReport>> Engine::work_on_files(TableId table, FileWork what,
                                                   std::optional<std::vector<TokenSpan>> owned) {
  if (what == FileWork::timestamps) CO_TRY_STATUS(co_await flush(table));
  co_return co_await maintenance_->run(table, what, std::move(owned));
}

Task<void> Engine::look_after_files(const std::atomic<bool>& stopping) {
  if (shard_->is_disk_full()) shard_->flush_wanted.notify_all();  // a shard without writes learns of it here
  shard_->fit_cache();
  return maintenance_->restore_lost_files(stopping);
}

void Engine::cancel_work(TableId table) {
  shard_->must_be_home();
  if (const StoreRef store = shard_->find(table)) store->lock.cancel_exclusive();
}

void Engine::set_repaired(std::shared_ptr<const RepairedThrough> repaired) {
  shard_->must_be_home();
  shard_->repaired = std::move(repaired);
}

void Engine::show_repair(std::optional<StorageTask> task) {
  shard_->must_be_home();
  jobs_->show_repair(task);
}

// --- counts ---------------------------------------------------------------------------------------------------------

size_t Engine::memtable_bytes() const { return shard_->memtable_bytes(); }

std::vector<StorageTask> Engine::tasks() const { return jobs_->running(); }

const std::deque<FinishedTask>& Engine::finished_tasks() const { return jobs_->finished(); }

bool Engine::is_built(TableId table, const ValueIndex& index) const {
  const StoreRef store = shard_->find(table);
  return !store || is_index_built(*store, index);
}

size_t Engine::sstables(const TableId& table) const {
  const StoreRef store = shard_->find(table);
  return store ? store->files->size() : 0;
}

uint64_t Engine::foreign_files() const {
  uint64_t count = 0;
  for (const auto& [id, store] : shard_->tables)
    for (const auto& file : *store->files) count += file->shard_count() != shard_->shard_count ? 1 : 0;
  return count;
}

BlockCache::Counts Engine::cache_counts() const { return shard_->cache.counts(); }

EngineCounts Engine::counts() const {
  EngineCounts counts = shard_->counts;
  counts.memtable_bytes = memtable_bytes();
  counts.cache = shard_->cache.counts();
  counts.write_mismatches = shard_->write_mismatches.load(std::memory_order_relaxed);
  const Timestamp soon{shard_->env.clock.wall().raw + 60'000'000};
  for (const auto& [id, store] : shard_->tables) {
    counts.row_cache_hits += store->rows->hits();
    counts.row_cache_misses += store->rows->misses();
    counts.pending_flushes += store->frozen.size();
    if (store->flush.error && !store->frozen.empty())  // what could not be flushed may have been truncated since
      counts.flush_error = store->flush.error->detail;
    counts.pending_compactions +=
        (store->compaction.wanted ? 1 : 0) + store->compaction.loops + store->lock.exclusive_requests();
    counts.compactions_held += store->compaction.over_budget ? 1 : 0;
    counts.damaged_sstables += store->damaged_files().size();
    counts.lost_sstables += store->lost.size();
    counts.future_sstables += store->active->max_timestamp() > soon ? 1 : 0;
    for (const auto& memtable : store->frozen) counts.future_sstables += memtable->max_timestamp() > soon ? 1 : 0;
    for (const auto& file : *store->files)  // nobody knows the timestamps of one that cannot be opened
      if (!store->damaged.contains(file->id()))
        counts.future_sstables += file->statistics().max_timestamp > soon ? 1 : 0;
  }
  counts.left_batches = left_batches_.size();
  return counts;
}

void Engine::set_gap(const TableId& table, std::optional<TokenSpan> tokens) {
  shard_->must_be_home();
  if (const StoreRef store = shard_->find(table)) store->gap = tokens;
}

bool Engine::has_gap(const TableId& table) const {
  const StoreRef store = shard_->find(table);
  return store && store->gap;
}

Timestamp Engine::oldest_unflushed(const TableId& table) const {
  const StoreRef store = shard_->find(table);
  return store ? store->oldest_unflushed() : Timestamp{INT64_MAX};
}

std::map<TableId, std::set<FileId>> Engine::damaged_files() const {
  shard_->must_be_home();
  std::map<TableId, std::set<FileId>> all;
  for (const auto& [id, store] : shard_->tables)
    if (std::set<FileId> files = store->damaged_files(); !files.empty()) all[id] = std::move(files);
  return all;
}

std::set<FileId> Engine::damaged_files(const TableId& table) const {
  const StoreRef store = shard_->find(table);
  return store ? store->damaged_files() : std::set<FileId>{};
}

std::map<TableId, TableCounts> Engine::table_counts() const {
  std::map<TableId, TableCounts> all;
  for (const auto& [id, store] : shard_->tables) {
    TableCounts& counts = all[id] = store->counts;
    counts.memtable_bytes = store->memtable_bytes();
    counts.memtable_partitions = store->active->partitions();
    counts.memtable_rows = store->active->rows();
    for (const auto& frozen : store->frozen) counts.memtable_rows += frozen->rows();
    counts.sstables = store->files->size();
    counts.damaged_sstables = store->damaged_files().size();
    store->count_ages(counts, shard_->env.clock.wall(), shard_->env.clock.now() - shard_->started);
    for (const auto& file : *store->files) {
      counts.sstable_bytes += file->statistics().file_bytes;
      counts.sstable_partitions += file->statistics().partitions;
      counts.largest_sstable_bytes = std::max(counts.largest_sstable_bytes, file->statistics().file_bytes);
      counts.rows += file->statistics().rows;
      counts.tombstones += file->statistics().tombstones;
    }
  }
  return all;
}

}  // namespace ringlet
