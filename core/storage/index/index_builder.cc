// Opens, builds and removes index files.
#include "core/storage/index/index_builder.h"

#include <algorithm>
#include <utility>

#include "core/data/value_index.h"
#include "core/storage/engine.h"
#include "core/storage/many_tables.h"
#include "core/storage/stream/entry_bounds.h"

namespace ringlet {
namespace {

constexpr size_t kSortBytes = 4u << 20;  // of entries sorted in memory; each such run becomes one file
constexpr size_t kFragmentsPerStep = 1000;
constexpr Duration kBuildRetryAfter = seconds(60);

bool is_index_garbage_due(const TableStore& store) { return store.index_files.has_garbage(); }

// Inherited index files serve reads, but they also hold the entries of rows that the compaction dropped.
bool has_own_index_files(const TableStore& store, FileId data_file) {
  const auto found = store.index_files.by_data_file.find(data_file);
  const auto is_own = [&](const auto& one) {
    return one->file->compacted_from().front() == data_file && knows_values_of(*one->entries, *store.index->entries());
  };
  return found != store.index_files.by_data_file.end() && std::ranges::all_of(found->second, is_own);
}

// Adds the entries of `rows` to `sorted`. Returns true when `sorted` is full, and false at the end of the rows.
Task<Result<bool>> sort_entries(FragmentStream& rows, const ValueIndex& index, Memtable& sorted, const Clock& clock,
                                CompactionPause& pause, CompactionProgress& progress) {
  uint64_t bytes = 0;
  for (uint64_t number = 1;; ++number) {
    Fragment fragment;
    CO_TRY(const Step step, rows.next(fragment));
    MUST(step != Step::blocked);  // a background reader reads synchronously
    if (step == Step::end) co_return false;
    bytes += fragment.row.size();
    const KeyTag tag = fragment.kind == Fragment::Kind::static_row ? KeyTag::static_row : KeyTag::rows;
    sorted.put_entries(index, fragment.prefix, tag, fragment.position, fragment.row, Sequence{number});
    if (sorted.bytes() >= kSortBytes) co_return true;
    if (number % kFragmentsPerStep != 0) continue;
    progress.bytes_done += std::exchange(bytes, 0);
    CO_TRY_STATUS(pause.going_on());
    co_await pause.wait(clock.now());
  }
}

}  // namespace

void IndexBuilder::open_files(TableStore& store, const ManifestState& manifest) {
  if (!store.index) return;
  IndexFiles& index_files = store.index_files;
  const TableId entries = store.index->entries()->id;
  std::map<FileId, IndexFiles::List> by_origin;
  for (const ManifestFile& one : manifest.live) {
    if (one.table != entries || one.shard % shard_.shard_count != shard_.id.raw) continue;
    if (one.shard_count != shard_.shard_count) {
      index_files.unused.push_back(one.id);
      continue;
    }
    auto opened = files_.open(entries, one.id);
    auto definition = opened ? (*opened)->dictionary() : Result<TableRef>(fail(opened.error()));
    if (!definition || (*opened)->compacted_from().size() != 1) {
      index_files.unused.push_back(one.id);
      continue;
    }
    const FileId origin = (*opened)->compacted_from().front();
    by_origin[origin].push_back(std::make_shared<IndexFile>(*std::move(opened), *std::move(definition)));
  }
  for (const auto& file : *store.files) {
    IndexFiles::List covering;
    const auto add_files_of = [&](FileId origin) {
      const auto found = by_origin.find(origin);
      if (found != by_origin.end()) covering.insert(covering.end(), found->second.begin(), found->second.end());
      return found != by_origin.end();
    };
    const std::vector<FileId>& inputs = file->compacted_from();
    if (add_files_of(file->id()) || (!inputs.empty() && std::ranges::all_of(inputs, add_files_of)))
      index_files.by_data_file[file->id()] = covering;
  }
  for (const auto& [origin, files] : by_origin)
    index_files.open.insert(index_files.open.end(), files.begin(), files.end());
}

// Waits on job_ended, which follows every change of a table's files or definition.
Task<void> IndexBuilder::run() {
  TableId last_cleaned{};
  for (bool failing = false; !shard_.stopping;) {
    Status done;
    if (const auto [store, file] = next_to_build(); store) {
      done = co_await build(store, file);
      const bool failed = !done && !shard_.stopping && done.error().code != Errc::cancelled;
      if (!std::exchange(failing, failed) && failed)
        shard_.env.log.warning("storage", "cannot build the indexes of " + store->name() + ": " + done.error().detail +
                                              "; queries scan the table until a retry succeeds");
    } else if (const StoreRef littered = shard_.next_due(is_index_garbage_due, last_cleaned)) {
      done = co_await remove_garbage(littered);
    } else {
      co_await shard_.job_ended.wait();
      co_await pause_before_scan(shard_);
    }
    if (!done && !shard_.stopping) co_await shard_.job_ended.wait_until(shard_.env.clock.now() + kBuildRetryAfter);
  }
}

std::pair<StoreRef, FileStore::File> IndexBuilder::next_to_build() const {
  if (shard_.is_disk_full()) return {};
  for (const auto& [table, store] : shard_.tables) {
    if (!store->index || !store->admits_jobs()) continue;
    for (const auto& file : *store->files) {
      const FileId id = file->id();
      if (shard_.is_foreign(*file) || store->damaged.contains(id) || store->lock.is_claimed(id)) continue;
      if (!has_own_index_files(*store, id)) return {store, file};
    }
  }
  return {};
}

Task<Status> IndexBuilder::build(StoreRef store, FileStore::File file) {
  Env& env = shard_.env;
  const TableId table = store->table->id;
  const std::shared_ptr<const ValueIndex> index = store->index;
  const TableRef& entries = index->entries();
  RunningJob job(jobs_, store, {file->id()});
  job.show("index build");
  job.progress.bytes_total = file->statistics().data_bytes;
  CompactionPause pause(env.clock,
                        {shard_.budget.get(), &store->lock.cancelled(), {&env.merges, &env.background, false}, false});
  const ReadRange everything;
  std::unique_ptr<FragmentStream> rows;  // created, used and destroyed off the shard's executor
  TableStore::Files written;
  // Writes the next sorted run into the file `id`. Returns whether rows remain.
  const auto write_run = [&](FileId id) -> Task<Result<bool>> {
    if (!rows) {
      CO_TRY(const auto reader, SstableReader::open(env.disk, table, file->id(), SstableAccess::background, nullptr));
      rows = reader->stream(everything);
    }
    Memtable sorted(entries, Memtable::Tokens::ordered);
    CO_TRY(const bool rows_remain, co_await sort_entries(*rows, *index, sorted, env.clock, pause, job.progress));
    CO_TRY(auto run, files_.write(sorted, entries, id, {file->id()}));
    written.push_back(std::move(run));
    co_return rows_remain;
  };
  Executor& home = *Executor::current();
  Result<bool> more = true;
  while (more && *more) {
    const auto id = co_await files_.next_id();
    co_await env.background.hop();
    if (id)
      more = co_await write_run(*id);
    else
      more = fail(id.error());
    if (!more || !*more) rows.reset();
    co_await home.hop();
  }
  Status status;
  if (more) {
    ManifestEdit edit;
    for (const auto& run : written) edit.added.push_back(manifest_file(entries->id, *run));
    status = co_await shard_.local.edit_manifest(std::move(edit));
  } else {
    status = fail(more.error());
  }
  if (!status) {
    for (const auto& run : written) store->index_files.unused.push_back(run->id());
    co_return status;
  }
  for (const auto& run : written) shard_.counts.compaction_written_bytes += run->statistics().file_bytes;
  store->index_files.assign(file->id(), entries, written);
  co_return Status{};
}

Task<Status> IndexBuilder::remove_garbage(StoreRef store) {
  const std::vector<FileId> garbage = store->index_files.take_garbage();
  ManifestEdit edit;
  edit.removed = garbage;
  const Status removed = co_await shard_.local.edit_manifest(std::move(edit));
  if (removed)
    files_.unlink_in_background(entries_of(store->table->id), garbage);
  else
    store->index_files.unused.insert(store->index_files.unused.end(), garbage.begin(), garbage.end());
  co_return removed;
}

}  // namespace ringlet
