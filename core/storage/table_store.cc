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

size_t TableStore::memtable_bytes() const {
  size_t bytes = active->bytes();
  for (const auto& memtable : frozen) bytes += memtable->bytes();
  return bytes;
}

// A file's bytes are taken as spread evenly over its timestamps.
void TableStore::count_ages(TableCounts& into, Timestamp now) const {
  constexpr double kWeekMicros = 7 * 86400e6;
  Timestamp oldest = active->min_timestamp();
  for (const auto& memtable : frozen) oldest = std::min(oldest, memtable->min_timestamp());
  double week_bytes = 0;
  for (const auto& file : *files) {
    const SstableStatistics& s = file->statistics();
    if (damaged.contains(file->id())) continue;
    oldest = std::min(oldest, s.min_timestamp);
    const auto newest = static_cast<double>(s.max_timestamp.raw);
    const double span = newest - static_cast<double>(std::max(s.min_timestamp, retention.horizon).raw);
    const double in_week = newest - (static_cast<double>(now.raw) - kWeekMicros);
    week_bytes += static_cast<double>(s.file_bytes) * std::clamp(in_week / std::max(span, 1.0), 0.0, 1.0);
  }
  into.oldest_write = std::max(oldest, retention.horizon);
  into.week_bytes = static_cast<uint64_t>(week_bytes);
  into.index_bytes = 0;
  for (const auto& entries : index_files.open) into.index_bytes += entries->file->statistics().file_bytes;
}

size_t TableStore::row_bytes_at_most() const {
  size_t bytes = active->largest_row_bytes();
  for (const auto& memtable : frozen) bytes += memtable->largest_row_bytes();
  for (const auto& file : *files) bytes += file->statistics().largest_block_bytes;
  return bytes;
}

}  // namespace ringlet
