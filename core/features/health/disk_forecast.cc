// core/storage/recent_writes.h says how fast a table has grown.
#include "core/features/health/disk_forecast.h"

#include <algorithm>
#include <limits>

#include "core/data/change_log.h"
#include "core/data/retention_limits.h"

namespace ringlet {

TableGrowth table_growth(const Table& table, uint64_t bytes, uint64_t week_bytes, Timestamp oldest, Timestamp now) {
  constexpr double kDaySeconds = 86400, kDaysLeast = 1.0 / 24;  // a load that took a minute does not go on like that
  const double days = (static_cast<double>(now.raw) - static_cast<double>(oldest.raw)) / (kDaySeconds * 1e6);
  const double rate = static_cast<double>(week_bytes) / std::clamp(days, kDaysLeast, 7.0);
  double most = std::numeric_limits<double>::infinity();
  const auto bound = [&](uint64_t max_bytes, uint64_t max_seconds) {
    if (max_bytes != 0) most = std::min(most, static_cast<double>(max_bytes));
    if (max_seconds != 0) most = std::min(most, rate * static_cast<double>(max_seconds) / kDaySeconds);
  };
  const TableOptions& options = table.options;
  const RetentionLimits limits = retention_limits(options);
  bound(limits.max_bytes, limits.max_age_seconds);
  if (is_change_log(table.id)) bound(change_log_bounds(options).max_bytes, change_log_bounds(options).ttl_seconds);
  if (options.default_time_to_live > 0)
    bound(0, static_cast<uint64_t>(std::max(options.default_time_to_live, options.gc_grace_seconds)));
  return {rate, std::max(most - static_cast<double>(bytes), 0.0),
          limits.is_shared && limits.max_bytes != 0 ? table.keyspace : "", static_cast<double>(bytes),
          static_cast<double>(limits.max_bytes)};
}

// Until its first flush, a table counts by the size of its memtables.
TableGrowth table_growth(const Table& table, const TableCounts& counts, Timestamp now) {
  if (counts.oldest_write.raw == INT64_MAX) return {};
  const double recent_share = static_cast<double>(counts.recent_bytes) / static_cast<double>(counts.sstable_bytes + 1);
  const auto recent_index_bytes = static_cast<uint64_t>(recent_share * static_cast<double>(counts.index_bytes));
  const uint64_t recent = counts.sstables == 0 ? counts.memtable_bytes : counts.recent_bytes + recent_index_bytes;
  const Timestamp since{now.raw - static_cast<int64_t>(counts.recent_seconds * 1e6)};
  return table_growth(table, counts.sstable_bytes + counts.index_bytes, recent, since, now);
}

std::optional<double> days_until_full(std::span<const TableGrowth> tables, uint64_t free_bytes) {
  std::map<std::string_view, double> shared_room;
  for (const TableGrowth& table : tables)
    if (!table.shared_in.empty())
      shared_room.try_emplace(table.shared_in, table.shared_max_bytes).first->second -= table.bytes;
  const auto is_full_after = [&](double days) {
    double grown = 0;
    auto room = shared_room;
    for (const TableGrowth& table : tables) {
      double more = std::min(table.bytes_per_day * days, table.bytes_left);
      if (const auto shared = room.find(table.shared_in); shared != room.end()) {
        more = std::min(more, std::max(shared->second, 0.0));
        shared->second -= more;
      }
      grown += more;
    }
    return grown >= static_cast<double>(free_bytes);
  };
  double not_yet = 0, full = 36500;
  if (!is_full_after(full)) return std::nullopt;
  for (int halvings = 0; halvings < 32; ++halvings) {
    const double middle = (not_yet + full) / 2;
    (is_full_after(middle) ? full : not_yet) = middle;
  }
  return not_yet;
}

}  // namespace ringlet
