// Estimates what a tighter retention would remove. A statement waits for this, so only small files are read, and the others are judged
// by their statistics. An error only makes the estimate rougher: a limit must be settable on a full or failing disk.
#include <algorithm>
#include <cmath>

#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/snapshot/expired_rows.h"
#include "core/snapshot/snapshots.h"

namespace ringlet {
namespace {

constexpr uint64_t kRowsCountedMax = 200'000;

uint64_t share_of_rows(uint64_t rows, double share) {
  return static_cast<uint64_t>(std::ceil(static_cast<double>(rows) * std::clamp(share, 0.0, 1.0)));
}

// Assumes that the rows were written at an even pace.
uint64_t rows_before(const SstableStatistics& file, Timestamp horizon) {
  if (file.min_timestamp >= horizon) return 0;
  const auto oldest = static_cast<double>(file.min_timestamp.raw), newest = static_cast<double>(file.max_timestamp.raw);
  return share_of_rows(file.rows + (file.rows == 0 ? file.static_rows : 0),
                       (static_cast<double>(horizon.raw) - oldest) / (newest - oldest + 1));
}

Task<LossEstimate> estimate_files(Disk& disk, const std::map<FileId, TableId>& files, Timestamp horizon,
                                  uint64_t max_bytes) {
  LossEstimate loss{.has_data = true};
  uint64_t bytes = 0, to_count = kRowsCountedMax;
  for (const auto& [id, table] : files) {
    co_await Executor::current()->yield_if_due();
    const auto reader = SstableReader::open_at(disk, sstable_path(table, id), id);
    if (!reader) continue;
    const SstableStatistics& file = (*reader)->statistics();
    uint64_t rows = rows_before(file, horizon);
    if (rows > 0 && file.max_timestamp >= horizon && file.rows > 0 && file.rows <= to_count) {
      to_count -= file.rows;
      rows = (co_await count_rows_below(**reader, horizon, [] { return Status{}; })).value_or(rows);
    }
    loss.rows += rows;
    loss.of_rows += std::max(file.rows, rows);
    bytes += file.file_bytes;
  }
  if (max_bytes != 0 && bytes > max_bytes)
    loss.rows = std::max(loss.rows,
                         share_of_rows(loss.of_rows, 1 - static_cast<double>(max_bytes) / static_cast<double>(bytes)));
  co_return loss;
}

}  // namespace

Task<LossEstimate> Snapshots::estimate_loss(TableScope scope, RetentionLimits limits) {
  std::vector<TableRef> tables = tables_in(scope, limits.any()).value_or(std::vector<TableRef>{});
  std::erase_if(tables, [](const TableRef& table) { return is_data_set(table->id); });  // its source has it
  if (const bool has_data = co_await hold_anything(tables); !has_data || !limits.any())
    co_return LossEstimate{has_data};
  std::vector<SnapshotFile> flushed;
  if (!parts_.local.reserve().full()) std::ignore = co_await collect(tables, flushed);
  co_await keep_names(true);
  std::map<FileId, TableId> files;
  auto list = [&](Shard& shard) -> Task<void> {
    for (const TableRef& table : tables)
      for (const ManifestFile& file : shard.engine.live_files(table->id).value_or(std::vector<ManifestFile>{}))
        files.emplace(file.id, file.table);
    co_return;
  };
  co_await parts_.shards.visit_all(list);
  // A clock that is behind the data removes the rows as soon as it is corrected.
  const Timestamp horizon =
      horizon_by_age(limits, std::max(parts_.env.clock.wall(), parts_.shards[ShardId{0}].stamps.newest()));
  const auto estimate = [&] { return estimate_files(parts_.env.disk, files, horizon, limits.max_bytes); };
  const LossEstimate loss = co_await run_on(parts_.env.background, estimate);
  co_await keep_names(false);
  co_return loss;
}

}  // namespace ringlet
