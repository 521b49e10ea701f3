// The part of Batch for points that bring their own time, and so may meet another point's row.
//
// Always holds
//   - an object never replaces a value of another object of its message, if the table's key has a time
//   - a message that is sent again gets the same rows
#include <algorithm>
#include <cstdlib>

#include "core/base/checksum.h"
#include "core/base/error_payload.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/batch.h"

namespace ringlet::ingest {

// For the point that was just added. False: it is rejected after all.
bool Batch::check_own_time(const Destination& to, int64_t arrival_ns) {
  constexpr int64_t kSecondNanos = 1'000'000'000;
  Partition& partition = partitions_[last_partition_];
  const Column* const time = partition.table->layout.time;
  if (time == nullptr || time->kind != ColumnKind::clustering) return true;  // the table keeps only the last reading
  const uint32_t row = partition.rows.last;
  // A line with a plausible time is watched only if its table cuts that time to the millisecond.
  const bool is_plausible_line = to.topic.empty() && rows_[row].time_ns >= kUnsetClockNanosMax;
  if (is_plausible_line && !partition.table->layout.merges_milliseconds) return true;
  Contested* const contested = !contested_.empty() && contested_.back().row == row ? &contested_.back() : nullptr;
  if (to.objects != nullptr && !keep_object_apart(*to.objects, contested)) {
    if (!possible_repeats_.empty() && possible_repeats_.back().row == row) possible_repeats_.pop_back();
    reject_row(
        partition, row,
        with_advice(Errc::invalid, "an earlier object of the message has the same key and time", kSameRowAdvice));
    return false;
  }
  const bool is_clock_off = !is_plausible_line && std::abs((rows_[row].time_ns / kSecondNanos) -
                                                           (arrival_ns / kSecondNanos)) > kDeviceClockSecondsMax;
  const Notice notice = is_clock_off ? Notice::replaced_by_clock : Notice::replaced_at_once;
  if (contested != nullptr) {
    contested->if_replacing = notice;
  } else {
    watched_.push_back({row, last_partition_, notice});
    other_bytes_ += 2 * sizeof(Watched);
  }
  return true;
}

// Objects with different members share a row. Otherwise a contested one counts as a further series, and any other must agree.
bool Batch::keep_object_apart(ObjectRows& objects, Contested* contested) {
  const Partition& partition = partitions_[last_partition_];
  const Row& row = rows_[partition.rows.last];
  uint64_t key = key_of(partition, view(row.position)) + (contested != nullptr ? contested->origin : 0);
  std::vector<std::pair<ColumnId, uint64_t>> values;
  values.reserve(row.cells.count);
  for (uint32_t i = 0; i < row.cells.count; ++i) {
    const Cell& cell = cells_[row.cells.first + i];
    const uint64_t hash = hash64(view(cell.value), cell.column.raw);
    if (contested != nullptr && (i < contested->tags || is_label(*table_->find(cell.column)))) {
      key += hash;
      continue;
    }
    values.emplace_back(cell.column, hash);
    for (const Cell& replaced : replaced_by(cell)) values.emplace_back(replaced.column, 0);
  }
  ObjectRow& earlier = objects[key];
  const auto collides = [&](const std::pair<ColumnId, uint64_t>& value) {
    const auto found = std::ranges::find(earlier.values, value.first, &std::pair<ColumnId, uint64_t>::first);
    return found != earlier.values.end() && (contested != nullptr || found->second != value.second);
  };
  if (std::ranges::any_of(values, collides)) {
    if (contested == nullptr) return false;
    earlier = {.ordinal = earlier.ordinal + 1};
  }
  if (earlier.values.empty())
    earlier.values = std::move(values);
  else
    earlier.values.insert(earlier.values.end(), values.begin(), values.end());
  if (contested != nullptr) contested->ordinal = earlier.ordinal;
  return true;
}

void Batch::compare_with_recent(RecentOrigins& readings) {
  for (const Watched& point : watched_) {
    const Partition& partition = partitions_[point.partition];
    const Row& row = rows_[point.row];
    uint64_t key = key_of(partition, view(row.position)), values = 0;
    for (const Cell& cell : std::span(cells_).subspan(row.cells.first, row.cells.count)) {
      key += hash64("column", cell.column.raw);
      values += hash64(view(cell.value), cell.column.raw);
    }
    if (readings.find(key).value_or(values) != values) note(point.if_replacing, *partition.table);
    readings.remember(key, values);
  }
}

void Batch::note(Notice notice, const TableUse& use, const Column* column) {
  const Table* const table = use.layout.table.get();
  const auto known = std::ranges::find_if(
      notices_, [&](const TableNotice& one) { return one.notice == notice && one.table == table; });
  if (known != notices_.end())
    ++known->count;
  else
    notices_.push_back({notice, table, column});
}

}  // namespace ringlet::ingest
