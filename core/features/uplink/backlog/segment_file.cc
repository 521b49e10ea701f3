// Where waiting files are, and what is in them.
#include "core/features/uplink/backlog/segment_file.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/env/link_or_copy.h"
#include "core/env/read_file.h"
#include "core/env/remove_tree.h"
#include "core/storage/change_feed.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {

static constexpr std::string_view kCopy = "copy-";

std::string uplink_folder(const std::string& uplink) { return std::string(kUplinksFolder) + "/" + uplink; }
std::string uplink_table_folder(const std::string& uplink, const TableId& table, bool is_copy) {
  return uplink_folder(uplink) + "/" + std::string(is_copy ? kCopy : "") + to_string(table);
}
std::string uplink_file_path(const std::string& uplink, const WaitingFile& file) {
  const std::string path = sstable_path(file.table, file.id);
  return uplink_table_folder(uplink, file.table, file.is_copy) + path.substr(path.rfind('/'));
}

WaitingFile waiting_file(const TableId& table, const SstableReader& file) {
  const SstableStatistics& statistics = file.statistics();
  const uint64_t deletions = statistics.partition_deletions + (statistics.markers + 1) / 2;  // count as a row each
  const uint64_t rows = statistics.rows + statistics.static_rows + deletions;
  return {table,
          file.id(),
          statistics.file_bytes,
          {.rows = {rows, statistics.min_timestamp, statistics.max_timestamp}},
          false,
          statistics.min_expiry,
          statistics.static_rows > 0};
}

static Result<LeftFile> read_left_file(Disk& disk, const std::string& uplink, WaitingFile file) {
  TRY(const auto reader, SstableReader::open_at(disk, uplink_file_path(uplink, file), file.id));
  TRY(const TableRef definition, reader->dictionary());
  const bool is_copy = file.is_copy;
  file = waiting_file(file.table, *reader);
  file.is_copy = is_copy;
  return LeftFile{file, definition->keyspace, definition->name, reader->shard().raw, reader->shard_count()};
}

Result<std::vector<LeftFile>> find_left_files(Disk& disk, const std::string& uplink,
                                              std::vector<std::string>& damaged) {
  std::vector<LeftFile> found;
  TRY(const bool any, disk.exists(uplink_folder(uplink)));
  if (!any) return found;
  TRY(const auto folders, disk.list(uplink_folder(uplink)));
  for (const std::string& folder : folders) {
    const bool is_copy = folder.starts_with(kCopy);
    const std::string_view name = std::string_view(folder).substr(is_copy ? kCopy.size() : 0);
    const auto table = name.ends_with('/') ? parse_uuid(name.substr(0, name.size() - 1)) : std::nullopt;
    if (!table) continue;
    TRY(const auto names, disk.list(uplink_table_folder(uplink, *table, is_copy)));
    for (const std::string& one : names) {
      if (one.ends_with(kPartialCopySuffix))  // a crash interrupted it
        std::ignore = disk.remove(uplink_table_folder(uplink, *table, is_copy) + "/" + one);
      const auto id = sstable_id_of(one);
      if (!id) continue;
      auto left = read_left_file(disk, uplink, {.table = *table, .id = *id, .is_copy = is_copy});
      if (left)
        found.push_back(*std::move(left));
      else
        damaged.push_back(left.error().detail);
    }
  }
  std::ranges::sort(found, {}, [](const LeftFile& left) { return left.file.id; });
  return found;
}

Result<WaitingFile> copy_file(Disk& disk, const std::string& uplink, const TableId& table, FileId id) {
  TRY_STATUS(link_flushed_file(disk, {uplink_table_folder(uplink, table, true)}, table, id));
  TRY(const LeftFile linked, read_left_file(disk, uplink, {.table = table, .id = id, .is_copy = true}));
  return linked.file;
}

Status remove_uplink_folder(Disk& disk, const std::string& uplink) {
  TRY(const bool any, disk.exists(uplink_folder(uplink)));
  return any ? remove_tree(disk, uplink_folder(uplink)) : Status{};
}

// --- refused rows -----------------------------------------------------------------------------------------------------

constexpr std::string_view kRefused = "refused-";

static Result<std::vector<std::string>> refused_files(Disk& disk, const std::string& uplink) {
  TRY(const bool any, disk.exists(uplink_folder(uplink)));
  if (!any) return std::vector<std::string>{};
  TRY(auto names, disk.list(uplink_folder(uplink)));
  std::erase_if(names, [](const std::string& name) { return !name.starts_with(kRefused); });
  for (std::string& name : names) name = uplink_folder(uplink) + "/" + name;
  return names;
}

Status keep_refused(Disk& disk, const std::string& uplink, ShardId shard, const std::vector<std::string>& rows) {
  TRY_STATUS(disk.make_directory(uplink_folder(uplink)));
  const std::string path = uplink_folder(uplink) + "/" + std::string(kRefused) + std::to_string(shard.raw);
  TRY(const auto file, disk.open(path, OpenMode::create_or_open));
  TRY(const uint64_t end, file->size_now());
  Bytes kept;
  for (const std::string& row : rows)
    if (end + kept.size() + row.size() <= kUplinkRefusedBytesMax) kept += row;
  if (kept.empty()) return {};
  TRY_STATUS(file->write_now(end, kept));
  return file->sync_now();
}

Result<Bytes> read_refused(Disk& disk, const std::string& uplink) {
  TRY(const auto paths, refused_files(disk, uplink));
  Bytes all;
  for (const std::string& path : paths) {
    TRY(const Bytes some, read_file_now(disk, path, kUplinkRefusedBytesMax));
    all += some;
  }
  return all;
}

Status remove_refused(Disk& disk, const std::string& uplink) {
  TRY(const auto paths, refused_files(disk, uplink));
  for (const std::string& path : paths) TRY_STATUS(disk.remove(path));
  return {};
}

// --- reading ----------------------------------------------------------------------------------------------------------

TableRef without_dropped_columns(TableRef earlier, const TableRef& current) {
  const auto is_dropped = [&current](const Column& column) {
    return current && current->find(column.name) == nullptr &&
           std::ranges::count(current->dropped, column.name, &DroppedColumn::name) > 0;
  };
  if (std::ranges::none_of(earlier->statics, is_dropped) && std::ranges::none_of(earlier->regulars, is_dropped))
    return earlier;
  auto table = std::make_shared<Table>(*earlier);
  std::erase_if(table->statics, is_dropped);
  std::erase_if(table->regulars, is_dropped);
  return table;
}

Result<std::unique_ptr<SegmentFile>> SegmentFile::open(Disk& disk, const std::string& uplink, const WaitingFile& file,
                                                       const UplinkRoute& route, const TableRef& current,
                                                       std::span<const std::string> withheld) {
  TRY(auto reader, SstableReader::open_at(disk, uplink_file_path(uplink, file), file.id));
  const bool is_current = current && current->id == file.table;
  TRY(TableRef table, is_current ? Result<TableRef>(current) : reader->dictionary());
  if (!is_current) table = without_dropped_columns(std::move(table), current);
  TRY(RowMapper mapper, RowMapper::make(std::move(table), route, is_current ? withheld : withheld.first(0)));
  return std::unique_ptr<SegmentFile>(new SegmentFile(std::move(reader), std::move(mapper), file.owed));
}

Result<bool> SegmentFile::read(const TakeChange& take) {
  constexpr size_t kFragmentsMax = 10'000;  // others need the executor, too
  for (size_t i = 0; i < kFragmentsMax; ++i) {
    Fragment fragment;
    TRY(const Step step, stream_->next(fragment));
    if (step == Step::end) {
      shown_.end_partition(take);
      return false;
    }
    MUST(step == Step::fragment);  // only readers of shards are ever blocked
    TRY(const std::optional<RowChange> change, changes_.add(fragment));
    bool wants_more = true;
    if (fragment.kind == Fragment::Kind::partition) {
      wants_more = shown_.end_partition(take);
      takes_partition_ = mapper_.takes_partition(changes_.partition_key());
    }
    if (change && position_ >= owed_.position && takes_partition_ && mapper_.takes_columns_of(*change))
      if (const RowTimes times = times_of(*change); times.newest >= owed_.from)
        wants_more &= shown_.add({*change, times, position_}, take);
    position_ += change ? 1 : 0;
    if (!wants_more) break;
  }
  return true;
}

}  // namespace ringlet
