// Keeps a table's file list and the values derived from it consistent.
#include "core/storage/table_store.h"

#include <algorithm>

#include "core/data/value_index.h"

namespace ringlet {

TableStore::TableStore(TableRef definition, BlockCache& blocks)
    : table(std::move(definition)),
      active(std::make_shared<Memtable>(table)),
      rows(std::make_shared<RowCache>(blocks, table->id)) {
  configure();
}

void TableStore::configure() {
  rows->configure(rows_cached(table->options), !table->statics.empty());
  index = ValueIndex::of(*table);
  series.configure(*table);
  hidden = table->dropped.empty() ? nullptr : std::make_shared<const std::vector<HiddenColumn>>(hidden_columns(*table));
}

void TableStore::set_files(Files all) {
  by_token = FilesByToken(all);
  row_bytes = largest_block_bytes = 0;
  for (const auto& file : all) {
    const SstableStatistics& s = file->statistics();
    row_bytes = std::max<size_t>(row_bytes, s.data_bytes / std::max<uint64_t>(s.rows + s.static_rows, 1));
    largest_block_bytes = std::max(largest_block_bytes, static_cast<size_t>(s.largest_block_bytes));
    // The statistics change when an unreadable file is opened again.
    retention.files[file->id()].needs_cut &= s.min_timestamp < retention.cut_horizon();
  }
  files = std::make_shared<const Files>(std::move(all));
}

void TableStore::replace_files(const std::vector<FileId>& removed, const Files& added) {
  Files all;
  for (const auto& file : *files)
    if (std::ranges::find(removed, file->id()) == removed.end()) all.push_back(file);
  all.insert(all.end(), added.begin(), added.end());
  for (const FileId id : removed) {
    damaged.erase(id);
    index_files.by_data_file.erase(id);
    compaction.purged_at.erase(id);
  }
  series.forget(removed);
  retention.files_replaced(removed, added);
  set_files(std::move(all));
}

bool TableStore::has_file(FileId id) const {
  return std::ranges::any_of(*files, [id](const auto& file) { return file->id() == id; });
}

std::vector<FileId> TableStore::file_ids() const {
  std::vector<FileId> ids;
  for (const auto& file : *files) ids.push_back(file->id());
  if (flush.written.file) ids.push_back(flush.written.file->id());
  return ids;
}

std::set<FileId> TableStore::damaged_files() const {
  std::set<FileId> ids = damaged;
  for (const auto& file : *files)
    if (file->met_damage()) ids.insert(file->id());
  return ids;
}

Timestamp TableStore::oldest_unflushed() const {
  Timestamp oldest = active->min_timestamp();
  for (const auto& memtable : frozen) oldest = std::min(oldest, memtable->min_timestamp());
  return oldest;
}

size_t TableStore::memtable_bytes() const {
  size_t bytes = active->bytes();
  for (const auto& memtable : frozen) bytes += memtable->bytes();
  return bytes;
}

std::vector<DatedBytes> TableStore::dated_bytes() const {
  std::vector<DatedBytes> all;
  const auto add = [&](uint64_t bytes, Timestamp oldest, Timestamp newest) {
    if (oldest <= newest) all.push_back({bytes, std::max(oldest, retention.horizon), newest});
  };
  add(0, active->min_timestamp(), active->max_timestamp());
  for (const auto& memtable : frozen) add(0, memtable->min_timestamp(), memtable->max_timestamp());
  for (const auto& file : *files) {
    const SstableStatistics& s = file->statistics();
    if (!damaged.contains(file->id())) add(s.file_bytes, s.min_timestamp, s.max_timestamp);
  }
  return all;
}

void TableStore::note_start() {
  for (const DatedBytes& one : dated_bytes()) {
    at_start.bytes += one.bytes;
    at_start.newest = std::max(at_start.newest, one.newest);
  }
}

void TableStore::count_ages(TableCounts& into, Timestamp now, Duration uptime) const {
  const std::vector<DatedBytes> all = dated_bytes();
  uint64_t bytes = 0;
  into.oldest_write = Timestamp{INT64_MAX};
  for (const DatedBytes& one : all) {
    bytes += one.bytes;
    into.oldest_write = std::min(into.oldest_write, one.oldest);
  }
  // Restored files are no growth.
  const uint64_t grown_bytes = std::min(bytes - std::min(bytes, at_start.bytes), counts.bytes_flushed);
  const RecentWrites recent =
      recent_writes(all, {static_cast<double>(uptime.nanos) / 1e9, grown_bytes, at_start.newest}, now);
  into.recent_bytes = recent.bytes;
  into.recent_seconds = recent.seconds;
  into.index_bytes = series.bytes();
  for (const auto& entries : index_files.open) into.index_bytes += entries->file->statistics().file_bytes;
}

size_t TableStore::row_bytes_at_most() const {
  size_t bytes = active->largest_row_bytes();
  for (const auto& memtable : frozen) bytes += memtable->largest_row_bytes();
  for (const auto& file : *files) bytes += file->statistics().largest_block_bytes;
  return bytes;
}

}  // namespace ringlet
