// The log's records are found with the product's own scanner; that only aims the faults, and judges nothing.
#include "tests/sim/corruption.h"

#include <algorithm>

#include "core/node/upkeep/healer.h"
#include "core/storage/log/log_replay.h"
#include "core/storage/sstable/sstable_folders.h"
#include "tests/sim/figures.h"

namespace ringlet::sim {
namespace {

constexpr const char* kMetadata = "metadata.db";

struct SyncedRecord {
  std::string path;
  uint64_t end;
};

uint64_t size_of(SimDisk& disk, const std::string& path) {
  const auto file = disk.open(path, OpenMode::read);
  return file ? (*file)->size_now().value_or(0) : 0;
}

void cut_file(SimDisk& disk, const std::string& path, uint64_t bytes) {
  const auto file = disk.open(path, OpenMode::write);
  MUST(file && (*file)->truncate_now(bytes) && (*file)->sync_now());
  add_figure("files truncated");
}

// The records of which a later one says that they were synced.
std::vector<SyncedRecord> synced_records(SimDisk& disk) {
  std::vector<SyncedRecord> records;
  for (const std::string& name : disk.list("commitlog").value_or(std::vector<std::string>{})) {
    const std::optional<SegmentId> segment = log_segment_of(name);
    if (!segment) continue;
    const std::string path = log_segment_path(*segment);
    Bytes bytes(size_of(disk, path), '\0');
    MUST(disk.open(path, OpenMode::read).value()->read_now(0, bytes).has_value());
    std::set<uint64_t> ends;
    uint64_t synced = 0;
    const auto visit = [&](const log_format::FoundRecord& record, uint64_t end) {
      ends.insert(end);
      synced = std::max(synced, record.header.synced_through);
      return Status{};
    };
    std::ignore = scan_log_segment(bytes, *segment, std::nullopt, visit);
    for (const uint64_t end : ends)
      if (end <= synced) records.push_back({path, end});
  }
  return records;
}

}  // namespace

bool flip_log_records(SimDisk& disk, Dice& dice, uint64_t percent) {
  disk.restart(0);
  const std::vector<SyncedRecord> records = synced_records(disk);
  const size_t certain = records.empty() ? 0 : roll(dice, records.size());
  for (size_t i = 0; i < records.size(); ++i)
    if (i == certain || roll(dice, 100) < percent)
      disk.flip_bit(records[i].path, records[i].end - 1 - roll(dice, 12), static_cast<unsigned>(roll(dice, 8)));
  disk.crash();
  return !records.empty();
}

bool truncate_log(SimDisk& disk, Dice& dice) {
  disk.restart(0);
  const std::vector<SyncedRecord> records = synced_records(disk);
  if (!records.empty()) {
    const SyncedRecord& record = records[roll(dice, records.size())];
    cut_file(disk, record.path, record.end - 1);
  }
  disk.crash();
  return !records.empty();
}

void flip_metadata_bit(SimDisk& disk, Dice& dice) {
  disk.restart(0);
  disk.flip_bit(kMetadata, roll(dice, size_of(disk, kMetadata)), static_cast<unsigned>(roll(dice, 8)));
  disk.crash();
}

void truncate_metadata(SimDisk& disk, Dice& dice) {
  disk.restart(0);
  cut_file(disk, kMetadata, roll(dice, size_of(disk, kMetadata)));
  disk.crash();
}

std::vector<std::string> sstable_paths(SimDisk& disk, const TableId& table) {
  std::set<FileId> files;
  for (const std::string& name : disk.list(sstable_folder(table)).value_or(std::vector<std::string>{}))
    if (const std::optional<FileId> id = sstable_id_of(name)) files.insert(*id);
  std::vector<std::string> paths;
  for (const FileId file : files)
    if (size_of(disk, sstable_path(table, file)) > 0) paths.push_back(sstable_path(table, file));
  return paths;
}

bool truncate_sstable(SimDisk& disk, Dice& dice, const TableId& table) {
  disk.restart(0);
  const std::vector<std::string> paths = sstable_paths(disk, table);
  if (!paths.empty()) {
    const std::string& path = paths[roll(dice, paths.size())];
    cut_file(disk, path, roll(dice, size_of(disk, path)));
  }
  disk.crash();
  return !paths.empty();
}

bool flip_sstable_bit(SimDisk& disk, Dice& dice, const TableId& table) {
  const std::vector<std::string> paths = sstable_paths(disk, table);
  if (paths.empty()) return false;
  const std::string& path = paths[roll(dice, paths.size())];
  const uint64_t bytes = size_of(disk, path);
  if (bytes > 0) disk.flip_bit(path, roll(dice, bytes), static_cast<unsigned>(roll(dice, 8)));
  return bytes > 0;
}

Task<Status> verify_all_files(Node& node) {
  std::vector<TableId> tables{paxos_table()->id};
  const SchemaRef schema = node.catalog().schema();
  for (const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) tables.push_back(table->id);
  for (const TableId& table : tables) {
    auto verify = [&table](Shard& shard) -> Task<Status> {
      const auto done = co_await shard.engine.work_on_files(table, FileWork::verify, std::nullopt);
      co_return done || !shard.schema->table(table) ? Status{} : fail(done.error());
    };
    CO_TRY_STATUS(co_await node.shards().run_on_all(verify));
  }
  co_return Status{};
}

Task<Status> check_healed(Node& node) {
  auto check = [](Shard& shard) -> Task<Status> {
    co_return shard.engine.damaged_files().empty() ? Status{} : fail(Errc::corrupt, "a file is corrupt");
  };
  CO_TRY_STATUS(co_await node.shards().run_on_all(check));
  const Healer::Progress progress = node.service<Healer>().progress();
  if (!progress.gaps.empty()) co_return fail(Errc::busy, progress.gaps.front() + " has a gap: " + progress.problem);
  co_return Status{};
}

}  // namespace ringlet::sim
