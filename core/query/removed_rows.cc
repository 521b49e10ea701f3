// Rows go by the time of their write, so a range that begins below the horizon has lost the readings that arrived promptly.
#include "core/query/removed_rows.h"

#include <algorithm>

#include "core/data/retention_limits.h"
#include "core/data/time_text.h"
#include "core/query/row_probe.h"

namespace ringlet {
namespace {

constexpr int64_t kClientLagMillis = 60'000;  // since a client computed the start of "the last 30 days"
constexpr Duration kFindRemovalsEvery = seconds(10);

// A restart resets the counts, but rows that reach down to the horizon show that retention has removed some.
bool shows_removal(const TableCounts& counts, const Table& table, Timestamp horizon) {
  constexpr uint64_t kNearSecondsMax = 3600;
  const uint64_t near_seconds = std::min(retention_limits(table.options).max_age_seconds / 16, kNearSecondsMax);
  return counts.rows_cut > 0 ||
         counts.oldest_write.raw <= horizon.raw + (static_cast<int64_t>(near_seconds) * 1'000'000);
}

}  // namespace

std::string removal_reason(const Table& table, series::Time kept_from) {
  return "the table " + table.keyspace + "." + table.name + " no longer keeps rows that were written before " +
         timestamp_text(kept_from).substr(0, 19) +
         " UTC. Read from a roll-up or make the table's retention and TTL longer";
}

Task<std::string> RemovedRows::warning(TableRef table, series::Window times, std::optional<bool> has_own_rows) {
  const series::Time kept_from = shards_[home_].horizons.kept_from(table->id).raw / 1000;
  if (!has_horizon(*table) || times.first == INT64_MIN || times.first >= kept_from || times.first > times.last)
    co_return "";
  const RetentionLimits limits = retention_limits(table->options);
  const series::Time aged = (clock_.wall().raw / 1000) - (static_cast<int64_t>(limits.max_age_seconds) * 1000);
  const bool is_by_age = limits.max_age_seconds != 0 && kept_from <= aged;
  if (is_by_age && times.first >= aged - kClientLagMillis) co_return "";
  const bool is_by_size = limits.max_bytes != 0 && !is_by_age;
  const bool is_evicted = shards_[home_].horizons.evicted_below.contains(table->id);
  if (!has_own_rows && !is_evicted && (!is_by_size || limits.is_shared) && !co_await has_lost_rows(table->id))
    co_return "";
  // max_age takes history as a whole, whereas max_bytes may take a part of it.
  if (!is_by_size && times.last < kept_from - kHistoryAgeMillis) {
    if (!has_own_rows) has_own_rows = co_await has_rows(table, times);
    if (*has_own_rows) co_return "";
  }
  if (is_evicted && kept_from > horizons()->of(table->id).raw / 1000)
    co_return kMayBeIncomplete + ("the table " + table->keyspace + "." + table->name) +
        " no longer keeps rows that max_bytes has evicted, which can be any that were written before " +
        timestamp_text(kept_from).substr(0, 19) + " UTC. Read from a roll-up or raise max_bytes";
  co_return kMayBeIncomplete + removal_reason(*table, kept_from);
}

Task<bool> RemovedRows::has_lost_rows(TableId table) {
  const HorizonsRef under = horizons();
  if (under == found_under_ && clock_.now() < find_again_at_) co_return tables_.contains(table);
  std::set<TableId> tables;
  auto find = [&](Shard& shard) -> Task<void> {
    for (const auto& [id, counts] : shard.engine.table_counts()) {
      const TableRef one = under->of(id) == kNoTimestamp ? nullptr : shard.schema->table(id);
      if (one && shows_removal(counts, *one, under->of(id))) tables.insert(id);
    }
    co_return;
  };
  co_await shards_.visit_all(find);
  tables_ = std::move(tables);
  found_under_ = under;
  find_again_at_ = clock_.now() + kFindRemovalsEvery;
  co_return tables_.contains(table);
}

Task<bool> RemovedRows::has_rows(TableRef table, series::Window times) {
  uint32_t rows = 0;
  auto look = [&](Shard& shard) -> Task<void> {
    if (rows == 0) rows = co_await count_probed_rows(shard, table, {times, {}}, clock_);
  };
  co_await shards_.visit_all(look);
  co_return rows > 0;
}

}  // namespace ringlet
