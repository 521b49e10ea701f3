// A step's result is used only if the index was not discarded while the step ran.
#include "core/storage/series_index/series_indexer.h"

#include <algorithm>
#include <utility>

#include "core/base/error_payload.h"
#include "core/base/planted.h"
#include "core/env/run_on.h"
#include "core/storage/engine.h"
#include "core/storage/many_tables.h"
#include "core/storage/series_index/entry_cursor.h"

namespace ringlet {
namespace {

constexpr uint64_t kIndexedSeriesMin = 64;      // fewer are found from entries in memory
constexpr uint64_t kUnlistedHeadsMax = 50'000;  // a start reads so many again at most
constexpr uint64_t kSmallIndexFileBytes = 8U << 10;
constexpr Duration kIndexRetryAfter = seconds(60), kIndexFailureRemembered = seconds(600);

bool has_many_series(const TableStore& store) {
  return std::ranges::any_of(*store.files,
                             [](const auto& file) { return file->statistics().partitions >= kIndexedSeriesMin; });
}

bool has_outlived_its_series(const TableStore& store) {
  uint64_t heads = 0;
  for (const auto& file : *store.files) heads += file->statistics().partitions;
  return store.series.marks() > heads + (heads / 2);
}

FileStore::File next_uncovered(const TableStore& store) {
  if (!store.series.is_wanted || (store.series.files.empty() && !has_many_series(store))) return nullptr;
  for (const auto& file : *store.files)
    if (!store.series.covered.contains(file->id()) && !store.damaged.contains(file->id()) && !file->met_damage())
      return file;
  return nullptr;
}

bool has_unused_series_files(const TableStore& store) {
  return !store.series.unused.empty() && store.series.retry_at == Instant{};
}

bool is_series_index_due(const TableStore& store) {
  return !store.series.layout.empty() && store.series.retry_at == Instant{} && store.admits_jobs() &&
         (store.series.unlisted_heads >= kUnlistedHeadsMax || next_uncovered(store));
}

std::vector<FileId> ids_of(std::span<const SeriesIndex::File> files) {
  std::vector<FileId> ids;
  for (const SeriesIndex::File& file : files) ids.push_back(file.reader->id());
  return ids;
}

// A first failure is retried at once. Returns whether it was one.
bool note_failure(SeriesIndex& index, Instant now) {
  const bool is_first = index.failed_at == kNever || now > index.failed_at + kIndexFailureRemembered;
  index.failed_at = now;
  if (!is_first) index.retry_at = now + kIndexRetryAfter;
  return is_first;
}

// The newest files, as far as each is small beside what follows it.
size_t files_to_merge(const SeriesIndex& index, uint64_t new_bytes) {
  size_t count = 0;
  for (const SeriesIndex::File& file : index.files | std::views::reverse) {
    const uint64_t bytes = file.reader->statistics().file_bytes;
    if (bytes > std::max(2 * new_bytes, kSmallIndexFileBytes)) break;
    new_bytes += bytes;
    ++count;
  }
  return count;
}

}  // namespace

void discard_series_index(ShardStore& shard, TableStore& store, const Error& why) {
  if (note_failure(store.series, shard.env.clock.now()))
    shard.env.log.warning("storage", without_advice(why) + "; the index of the series of " + store.name() +
                                         " is built again, and queries by tag scan the table until then");
  store.series.discard();
  shard.job_ended.notify_all();
}

void SeriesIndexer::open_files(TableStore& store, const ManifestState& manifest) {
  SeriesIndex& index = store.series;
  const TableId id = series_index_of(store.table->id);
  bool is_whole = true;
  for (const ManifestFile& one : manifest.live) {
    if (one.table != id || one.shard % shard_.shard_count != shard_.id.raw) continue;
    index.is_wanted = true;
    const auto opened = files_.open(id, one.id);
    const auto definition = opened ? (*opened)->dictionary() : Result<TableRef>(fail(opened.error()));
    if (definition &&
        (index.files.empty() ? index.adopt_name((*definition)->name) : (*definition)->name == index.name()) &&
        one.shard_count == shard_.shard_count) {
      index.files.push_back({*opened, series_index::marks_in(**definition)});
    } else {
      index.unused.push_back(one.id);
      is_whole = false;
    }
  }
  if (!is_whole || index.files.empty()) return index.discard();
  std::ranges::sort(index.files, {}, [](const SeriesIndex::File& file) { return file.reader->id(); });
  for (const FileId data_file : index.files.back().reader->compacted_from())
    if (store.has_file(data_file)) index.covered.insert(data_file);
}

// Waits on job_ended, which follows every change of a table's files or definition. Unused files go first, so that the manifest never
// has the files of two builds.
Task<void> SeriesIndexer::run() {
  TableId last{};
  while (!shard_.stopping && !shard_.budget->stopped()) {
    const Instant wake_at = review_tables();
    StoreRef store = shard_.next_due(has_unused_series_files, last);
    const bool removes = store != nullptr;
    if (!removes && !shard_.is_disk_full()) store = shard_.next_due(is_series_index_due, last);
    if (!store) {
      co_await shard_.job_ended.wait_until(wake_at);
      co_await pause_before_scan(shard_);
      continue;
    }
    const Status done = co_await (removes ? remove_unused(store) : update(store));
    if (done || done.error().code == Errc::cancelled || shard_.stopping) continue;
    if (note_failure(store->series, shard_.env.clock.now()) && done.error().code != Errc::no_space)
      shard_.env.log.warning("storage", "cannot index the series of " + store->name() + ": " + done.error().detail +
                                            "; queries by tag are slower until a retry succeeds");
  }
}

// Returns when the next retry is due.
Instant SeriesIndexer::review_tables() {
  Instant next = kNever;
  for (const auto& [id, store] : shard_.tables) {
    SeriesIndex& index = store->series;
    index.drop_stale_recents();
    if (!index.files.empty() && has_outlived_its_series(*store)) index.discard();
    if (index.retry_at != Instant{} && index.retry_at <= shard_.env.clock.now()) index.retry_at = {};
    if (index.retry_at != Instant{}) next = std::min(next, index.retry_at);
  }
  return next;
}

Task<Status> SeriesIndexer::update(StoreRef store) {
  const TableLock lock(shard_, store, TableLock::Mode::shared);
  Env& env = shard_.env;
  CompactionPause pause(env.clock,
                        {shard_.budget.get(), &store->lock.cancelled(), {nullptr, &env.background, false}, true});
  series_index::IndexStep step{env, store->table, store->series.asked, pause};
  const FileStore::File file = next_uncovered(*store);
  const uint64_t discards = store->series.discards;
  const Status done = co_await (file ? cover(store, file, step) : write(store, step, nullptr));
  if (done || !step.has_failed_index) co_return done;
  if (discards == store->series.discards) discard_series_index(shard_, *store, done.error());
  co_return Status{};
}

Task<Status> SeriesIndexer::cover(StoreRef store, FileStore::File data_file, series_index::IndexStep& step) {
  SeriesIndex& index = store->series;
  const size_t bytes_max = std::clamp<size_t>(shard_.options.cache_bytes / 16, 16U << 10, 2U << 20);
  const uint64_t discards = index.discards;
  Executor& home = *Executor::current();
  do {
    const std::vector<FileId> known = ids_of(index.files);
    co_await shard_.env.background.hop();
    const Status found = co_await step.find_new(data_file->id(), known, bytes_max);
    co_await home.hop();
    if (!found && !step.has_failed_index) {
      if (!store->has_file(data_file->id())) co_return Status{};  // a compaction has replaced it
      if (found.error().code != Errc::corrupt) co_return found;
      shard_.mark_damaged(*store, data_file->id(), found.error());
      co_return Status{};
    }
    if (!found || discards != index.discards) co_return found;
    if (PLANTED(series_index_misses_new_series) && !index.files.empty()) step.marks = 0;
    if (step.marks != 0) {
      CO_TRY_STATUS(co_await write(store, step, step.next_prefix.empty() ? data_file : nullptr));
    } else {
      index.unlisted_heads += data_file->statistics().partitions;
    }
  } while (!step.next_prefix.empty() && discards == index.discards);
  if (discards == index.discards && store->has_file(data_file->id())) index.covered.insert(data_file->id());
  co_return Status{};
}

// Replaces the newest index files with one that has the step's entries too.
Task<Status> SeriesIndexer::write(StoreRef store, series_index::IndexStep& step, const FileStore::File& finished) {
  constexpr uint64_t kTimesSmallerOnDisk = 3;
  SeriesIndex& index = store->series;
  const uint64_t discards = index.discards;
  const uint64_t listed_heads = index.unlisted_heads;
  const size_t kept = index.files.size() - files_to_merge(index, step.entries.bytes() / kTimesSmallerOnDisk);
  const std::vector<FileId> merged = ids_of(std::span(index.files).subspan(kept));
  uint64_t marks = std::exchange(step.marks, 0);
  for (size_t i = kept; i < index.files.size(); ++i) marks += index.files[i].marks;
  const TableRef definition = series_index::index_table(series_index_of(store->table->id), index.name(), marks);
  SstableOptions options = files_.output_options(definition);
  options.compacted_from.assign(index.covered.begin(), index.covered.end());
  if (finished) options.compacted_from.push_back(finished->id());
  CO_TRY(options.id, co_await files_.next_id());

  Executor& home = *Executor::current();
  co_await shard_.env.background.hop();
  const Status written = co_await step.write(definition, options, merged);
  const auto opened = written ? files_.open_written(definition->id, {options.id}) : fail(written.error());
  co_await home.hop();
  CO_TRY_STATUS(opened);
  const FileStore::File& file = opened->front();
  shard_.budget->spend(static_cast<int64_t>(file->statistics().file_bytes));
  shard_.counts.compaction_written_bytes += file->statistics().file_bytes;

  Status committed;
  if (discards == index.discards) {
    ManifestEdit edit;
    edit.added.push_back(manifest_file(definition->id, *file));
    edit.removed = merged;
    committed = co_await shard_.local.edit_manifest(std::move(edit));
  }
  if (!committed || discards != index.discards) {  // a failed commit may have taken effect
    index.discard();
    index.unused.push_back(options.id);
    co_return committed;
  }
  index.files.resize(kept);
  index.files.push_back({file, marks});
  index.unlisted_heads -= listed_heads;
  files_.unlink_in_background(definition->id, merged);
  co_return Status{};
}

Task<Status> SeriesIndexer::remove_unused(StoreRef store) {
  const std::vector<FileId> unused = std::exchange(store->series.unused, {});
  ManifestEdit edit;
  edit.removed = unused;
  const Status removed = co_await shard_.local.edit_manifest(std::move(edit));
  if (removed)
    files_.unlink_in_background(series_index_of(store->table->id), unused);
  else
    store->series.unused.insert(store->series.unused.end(), unused.begin(), unused.end());
  co_return removed;
}

}  // namespace ringlet
