// Keeps track of the data files that the index covers.
#include "core/storage/series_index/series_index.h"

#include <algorithm>
#include <charconv>

#include "core/data/change_log.h"
#include "core/series/tag_filter.h"

namespace ringlet {

TableId series_index_of(const TableId& table) {
  Bytes bytes(table.bytes());
  bytes[8] = static_cast<char>(bytes[8] ^ '\x80');  // a variant that neither tables nor entries_of() have
  return uuid_from_bytes(bytes);
}

void SeriesIndex::configure(const Table& table) {
  const Column* const tag_set = series::tag_set_in_key(table);
  std::string wanted;
  if (series::has_indexed_tags(table) && !is_change_log(table.id))
    wanted = "series_1_" + (tag_set == nullptr ? "none" : std::to_string(tag_set->position));
  is_wanted |= tag_set != nullptr;
  recents.clear();  // a column may have another meaning now
  if (std::exchange(layout, wanted) != wanted) discard();
}

bool SeriesIndex::ask_for(ColumnId column) {
  if (std::ranges::count(asked, column) != 0) return false;
  asked.push_back(column);
  discard();
  return true;
}

std::string SeriesIndex::name() const {
  std::string text = layout;
  for (const ColumnId column : asked) text.append("_").append(std::to_string(column.raw));
  return text;
}

bool SeriesIndex::adopt_name(std::string_view stored) {
  if (layout.empty() || !stored.starts_with(layout)) return false;
  asked.clear();
  for (const char* at = stored.data() + layout.size(); at != stored.end() && *at == '_';)
    at = std::from_chars(at + 1, stored.end(), asked.emplace_back().raw).ptr;
  if (name() != stored) asked.clear();
  return name() == stored;
}

void SeriesIndex::discard() {
  for (const File& file : files) unused.push_back(file.reader->id());
  files.clear();
  covered.clear();
  unlisted_heads = 0;
  ++discards;
}

void SeriesIndex::inherit(const std::vector<FileId>& inputs, const Files& outputs) {
  if (inputs.empty() || !std::ranges::all_of(inputs, [this](FileId id) { return covered.contains(id); })) return;
  for (const auto& file : outputs) {
    covered.insert(file->id());
    unlisted_heads += file->statistics().partitions;
  }
}

void SeriesIndex::forget(const std::vector<FileId>& data_files) {
  for (const FileId id : data_files) covered.erase(id);
  std::erase_if(recents, [&](const Recent& one) { return std::ranges::count(data_files, one.file) != 0; });
}

void SeriesIndex::drop_stale_recents() {
  std::erase_if(recents, [this](const Recent& one) {
    return one.file == FileId{} ? one.memtable.expired() : covered.contains(one.file);
  });
}

bool SeriesIndex::has_file(FileId id) const {
  return std::ranges::any_of(files, [id](const File& file) { return file.reader->id() == id; });
}

uint64_t SeriesIndex::marks() const {
  uint64_t sum = 0;
  for (const File& file : files) sum += file.marks;
  return sum;
}

uint64_t SeriesIndex::bytes() const {
  uint64_t sum = 0;
  for (const File& file : files) sum += file.reader->statistics().file_bytes;
  return sum;
}

}  // namespace ringlet
