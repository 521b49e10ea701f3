// Creates, opens and unlinks a shard's sstable files.
#include "core/storage/file_store.h"

#include "core/data/keys.h"
#include "core/env/run_on.h"
#include "core/storage/change_feed.h"
#include "core/storage/columns/row_columns.h"
#include "core/storage/engine.h"
#include "core/storage/index/filter_slices.h"
#include "core/storage/sstable/write_attempts.h"
#include "core/storage/stream/merge_stream.h"
#include "core/storage/stream/table_settings.h"

namespace ringlet {

constexpr uint64_t kFileIdsAtOnce = 64, kMismatchesLogged = 100;

static Status write_memtable(Disk& disk, const Memtable& memtable, const TableRef& table,
                             const SstableOptions& options) {
  TRY(auto writer, SstableWriter::create(disk, table, options));
  const ReadRange everything;
  const auto slices = memtable.filters().empty() ? nullptr : slice_filters(table, memtable.filters());
  auto stream = memtable.stream(everything, Sequence{UINT64_MAX});
  if (slices) {
    std::vector<std::unique_ptr<FragmentStream>> both;
    both.push_back(std::move(stream));
    both.push_back(slices->stream(everything, Sequence{UINT64_MAX}));
    stream = merge_streams(std::move(both), false);
  }
  RowColumns columns;
  for (Fragment fragment;;) {
    TRY(const Step step, stream->next(fragment));
    if (step == Step::end) break;
    if (step != Step::fragment) continue;
    TRY_STATUS(writer->add(fragment));
    while (stream->take_columns(columns)) TRY_STATUS(writer->add_columns(columns));
  }
  stream.reset();  // it may hold a copy of a large row
  TRY_STATUS(writer->finish());
  return {};
}

ManifestFile manifest_file(const TableId& table, const SstableReader& file) {
  ManifestFile entry;
  entry.id = file.id();
  entry.table = table;
  const SstableStatistics& statistics = file.statistics();
  entry.level = statistics.level;
  entry.bytes = statistics.file_bytes;
  entry.shard = file.shard().raw;
  entry.shard_count = file.shard_count();
  if (const auto first = read_partition_prefix(statistics.first_prefix)) entry.first_token = first->token;
  if (const auto last = read_partition_prefix(statistics.last_prefix)) entry.last_token = last->token;
  return entry;
}

Task<Result<FileId>> FileStore::next_id() {
  if (next_id_ == ids_end_) {
    CO_TRY(next_id_, co_await shard_.local.take_ids("sstable", kFileIdsAtOnce));
    ids_end_ = next_id_ + kFileIdsAtOnce;
  }
  co_return FileId{next_id_++};
}

SstableOptions FileStore::output_options(const TableRef& table) const {
  SstableOptions options;
  options.manifest = shard_.manifest;
  options.shard = shard_.id;
  options.shard_count = shard_.shard_count;
  apply_table_settings(*table, shard_.options.format(), options);
  // Index entries and change log streams are not users' partitions, so no guardrail watches them.
  if (shard_.options.watch && !table->keyspace.empty() && !is_change_log(table->id))
    options.watch = shard_.options.watch(table);
  options.on_mismatch = [&shard = shard_](const Error& error) {
    // A flush that keeps failing is retried every second, so the log has only the first mismatches.
    if (shard.write_mismatches.fetch_add(1, std::memory_order_relaxed) < kMismatchesLogged)
      shard.env.log.error("storage", error.detail);
  };
  return options;
}

Result<FileStore::File> FileStore::open(const TableId& table, FileId id) {
  return SstableReader::open(shard_.env.disk, table, id, SstableAccess::shard, &shard_.cache);
}

Result<std::vector<FileStore::File>> FileStore::open_written(const TableId& table, const std::vector<FileId>& ids) {
  std::vector<File> files;
  for (const FileId id : ids) {
    auto file = open(table, id);
    if (!file) {
      for (const FileId written : ids) std::ignore = shard_.env.disk.remove(sstable_path(table, written));
      return fail(std::move(file.error()));
    }
    files.push_back(*std::move(file));
  }
  return files;
}

Result<FileStore::File> FileStore::write(const Memtable& memtable, const TableRef& table, FileId id,
                                         std::vector<FileId> made_of) {
  SstableOptions options = output_options(table);
  options.id = id;
  options.compacted_from = std::move(made_of);
  WriteAttempts attempts(std::move(options));
  Status written = write_memtable(shard_.env.disk, memtable, table, attempts.options());
  if (!written && attempts.retry()) written = write_memtable(shard_.env.disk, memtable, table, attempts.options());
  TRY_STATUS(written);
  TRY(auto opened, open_written(table->id, {id}));
  return std::move(opened.front());
}

void FileStore::unlink_in_background(const TableId& table, const std::vector<FileId>& dead) {
  shard_.must_be_home();
  if (!dead.empty()) shard_.background.spawn(unlink(table, dead));
}

// Evicts the files' blocks in small steps, because a large file has many. The next start unlinks what this fails to.
Task<void> FileStore::unlink(TableId table, std::vector<FileId> dead) {
  if (pauses_ > 0)
    for (const FileId id : std::exchange(dead, {})) queued_.emplace_back(table, id);
  if (dead.empty()) co_return;
  Executor& home = *Executor::current();
  for (const FileId id : dead)
    for (size_t at = 0; shard_.cache.forget(id, at);) co_await home.yield();
  Disk& disk = shard_.env.disk;
  const auto remove_all = [&] {
    std::erase_if(dead, [&](FileId id) { return !disk.remove(sstable_path(table, id)); });
    if (!dead.empty() && !disk.sync_directory(sstable_folder(table))) dead.clear();
  };
  co_await run_on(shard_.env.background, remove_all);
  if (const StoreRef store = shard_.find(table); store && store->feed != nullptr) store->feed->unlinked();
  if (!dead.empty()) (void)co_await shard_.local.forget_dead(std::move(dead));
}

void FileStore::pause_unlinking() {
  shard_.must_be_home();
  ++pauses_;
}

void FileStore::resume_unlinking() {
  shard_.must_be_home();
  MUST(pauses_ > 0);
  if (--pauses_ > 0) return;
  std::map<TableId, std::vector<FileId>> dead;
  for (const auto& [table, id] : std::exchange(queued_, {})) dead[table].push_back(id);
  for (const auto& [table, ids] : dead) unlink_in_background(table, ids);
}

Task<Status> FileStore::remove_uncommitted() {
  if (uncommitted_.empty()) co_return Status{};
  const auto files = std::exchange(uncommitted_, {});
  ManifestEdit edit;
  for (const auto& [table, id] : files) edit.removed.push_back(id);
  if (const Status removed = co_await shard_.local.edit_manifest(std::move(edit)); !removed) {
    uncommitted_.insert(uncommitted_.end(), files.begin(), files.end());
    co_return removed;
  }
  for (const auto& [table, id] : files) unlink_in_background(table, {id});
  co_return Status{};
}

}  // namespace ringlet
