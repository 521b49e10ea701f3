// A write to a watched table costs one lookup in a hash table, and a comparison for each row.
#include "core/features/alerts/late_rows.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/data/keys.h"
#include "core/data/reading_block.h"
#include "core/series/tags.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kRewoundSeriesMax = 256, kLaggingSeriesMax = 1024;
constexpr int64_t kPromptMillis = 1000;

void late_rows_fields(Fields& f, LateRows& rows) {
  f.version(1);
  f.list(rows, [&f](std::pair<TableId, LateRowsOfTable>& table) {
    f(table.first, table.second.rewinds.by_series, table.second.rewinds.all_ms, table.second.skipped);
  });
}

// A position begins with one byte of framing and the ordered form of the time (core/data/value_order.h).
std::optional<int64_t> time_at(const Column& time, BytesView position) {
  constexpr int64_t kUuidEpochMillis = -12'219'292'800'000;
  if (position.size() < 1 + sizeof(uint64_t)) return {};
  const uint64_t word = load_big<uint64_t>(position.data() + 1) ^ (time.descending ? UINT64_MAX : 0);
  if (time.type->kind == TypeKind::timestamp) return static_cast<int64_t>(word ^ (uint64_t{1} << 63));
  return static_cast<int64_t>((word & (UINT64_MAX >> 4)) / 10'000) + kUuidEpochMillis;
}

// kNoTimestamp: the row only deletes.
Timestamp written_at(BytesView row) {
  RowReader reader(row);
  if (!reader.liveness().none()) return reader.liveness().at;
  for (CellView cell; reader.next(cell);)
    if (cell.kind != CellKind::tombstone) return cell.at;
  return kNoTimestamp;
}

}  // namespace

uint64_t series_hash(const series::Description& description, BytesView partition_key) {
  if (description.buckets.empty()) return hash64(partition_key);
  const std::vector<BytesView> parts = split_partition_key(*description.table, partition_key);
  uint64_t hash = 0;
  for (const Column* column : description.key)
    if (column->kind == ColumnKind::partition_key) hash = 31 * hash + hash64(parts[column->position]);
  return hash;
}

void Rewinds::add(uint64_t series, int64_t time_ms) {
  if (time_ms >= of(series)) return;
  by_series[series] = time_ms;
  if (by_series.size() <= kRewoundSeriesMax) return;
  for (all_ms = INT64_MIN; const auto& [hash, time] : by_series) all_ms = std::max(all_ms, time);
  std::erase_if(by_series, [this](const auto& one) { return one.second >= all_ms; });
}

void Rewinds::add(const Rewinds& other) {
  all_ms = std::min(all_ms, other.all_ms);
  std::erase_if(by_series, [this](const auto& one) { return one.second >= all_ms; });
  for (const auto& [series, time] : other.by_series) add(series, time);
}

int64_t Rewinds::of(uint64_t series) const {
  const auto found = by_series.find(series);
  return found == by_series.end() ? all_ms : std::min(all_ms, found->second);
}

bool SteadyLag::add(int64_t arrival_ms, int64_t time_ms) {
  constexpr int64_t kJitterMillis = 1000, kObservedMillis = 2000;
  constexpr uint32_t kWritesMin = 3;
  const int64_t passed = arrival_ms - first_arrival_ms, advanced = time_ms - first_time_ms;
  if (writes == 0 || std::abs(advanced - passed) > kJitterMillis + passed / 10) {
    *this = {arrival_ms, time_ms, 1};
    return false;
  }
  writes = std::min(writes + 1, kWritesMin);
  return writes == kWritesMin && passed >= kObservedMillis;
}

void add_late_rows(LateRows& sum, const LateRows& more) {
  for (const auto& [table, rows] : more) {
    sum[table].rewinds.add(rows.rewinds);
    for (const auto& [late, count] : rows.skipped) sum[table].skipped[late] += count;
    for (const auto& [series, one] : rows.live)
      if (sum[table].live.size() < kSkippedSeriesMax) sum[table].live[series] = one;
  }
}

Bytes encode_late_rows(const LateRows& rows) { return encode_record(rows, late_rows_fields); }

Result<LateRows> decode_late_rows(BytesView bytes) {
  return decode_record<LateRows>(bytes, late_rows_fields, "a message about late rows");
}

void LateRowObserver::watch(const std::map<TableId, WatchedTable>& tables) {
  std::erase_if(watches_, [&tables](const auto& one) { return !tables.contains(one.first); });
  series_ = 0;
  for (const auto& [id, wanted] : tables) {
    MUST(!wanted.late_ms.empty());
    Watch& watch = watches_[id];
    if (watch.table != wanted.table) watch = {{}, series::describe(*wanted.table), clock_.wall().raw / 1000, {}};
    static_cast<WatchedTable&>(watch) = wanted;
    series_ += watch.newest.size();
  }
}

void LateRowObserver::written(const Table& table, BytesView mutation) {
  const auto watch = watches_.find(table.id);
  if (watch == watches_.end()) return;
  MutationReader reader(mutation);
  Write write{watch->second, reader.partition_key, clock_.wall().raw / 1000};
  for (RangeWrite range; reader.next_range(range);) continue;
  for (BytesView position, row; reader.next_row(position, row);) add_row(write, position, written_at(row));
  finish(write);
}

void LateRowObserver::written(const ReadingBlock& block) {
  const auto watch = watches_.find(block.table);
  if (watch == watches_.end()) return;
  const int64_t now_ms = clock_.wall().raw / 1000;
  for (size_t index = 0; index < block.series.size(); ++index) {
    const ReadingBlock::Series& series = block.series[index];
    Write write{watch->second, block.key(series), now_ms};
    for (size_t row = series.first_row; row < series.end_row(); ++row) {
      position_.clear();
      block.append_position(series, row, position_);
      add_row(write, position_, block.liveness(index, row).at);
    }
    finish(write);
  }
}

bool LateRowObserver::is_late_reading(const Write& write, int64_t time_ms) {
  const Watch& watch = write.watch;
  if (!watch.from_mqtt) return false;
  const auto* const span = find_late_span(*watch.from_mqtt, ingest::late_series_hash(watch.description, write.key));
  if (span == nullptr || !span->covers(time_ms)) return false;
  const auto newest = watch.newest.find(series_hash(watch.description, write.key));
  return span->counts(newest == watch.newest.end() ? time_ms : newest->second, write.now_ms);
}

void LateRowObserver::add_row(Write& write, BytesView position, Timestamp written) {
  const Watch& watch = write.watch;
  const std::optional<int64_t> time = time_at(*watch.description.time, position);
  if (!time || written == kNoTimestamp) return;
  int64_t aged_ms = write.now_ms - watch.window_ms;
  const bool is_old = *time < aged_ms - *watch.late_ms.begin() && !watch.has_late_windows;
  if (is_old && is_late_reading(write, *time)) {
    write.is_marked = true;
  } else if (is_old) {
    if (watch.has_sites && !watch.unmarked_sites.contains(split_partition_key(*watch.table, write.key).front()))
      aged_ms = std::min(aged_ms, written.raw / 1000 - watch.window_ms);
    for (const int64_t late : watch.late_ms)
      if (*time < aged_ms - late) ++found_[watch.table->id].skipped[late];
    if (*time < aged_ms - *watch.late_ms.begin() && *time > write.skipped_ms)
      std::tie(write.skipped_ms, write.skipped_aged_ms) = std::pair(*time, aged_ms);
    if (*time < aged_ms - *watch.late_ms.rbegin()) return;
  }
  write.oldest_ms = std::min(write.oldest_ms, *time);
  write.newest_ms = std::max(write.newest_ms, *time);
}

void LateRowObserver::follow_lag(const Write& write) {
  constexpr int64_t kOldestTimeMillis = -(int64_t{1} << 55);
  Watch& watch = write.watch;
  if (write.skipped_ms < kOldestTimeMillis) return;
  const uint64_t series = series_hash(watch.description, write.key);
  // An import fills the list too. Making room for only some newcomers lets the others stay until their next rows.
  if (watch.lags.size() >= kLaggingSeriesMax && !watch.lags.contains(series)) {
    if (++watch.unlisted % 16 != 0) return;
    watch.lags.erase(watch.lags.lower_bound(series) == watch.lags.end() ? watch.lags.begin()
                                                                        : watch.lags.lower_bound(series));
  }
  if (!watch.lags[series].add(write.skipped_aged_ms, write.skipped_ms)) return;
  auto& live = found_[watch.table->id].live;
  if (live.size() >= kSkippedSeriesMax || live.contains(series)) return;
  const series::TagList tags =
      series::identifying_tags(watch.description, split_partition_key(*watch.table, write.key));
  live[series] = {{tags.begin(), tags.end()}, write.skipped_aged_ms - write.skipped_ms};
}

void LateRowObserver::finish(const Write& write) {
  Watch& watch = write.watch;
  follow_lag(write);
  if (write.oldest_ms > write.newest_ms) return;
  if (series_ >= series_max_) {
    series_ -= std::exchange(watch.newest, {}).size();
    watch.since_ms = write.now_ms;
  }
  const uint64_t series = series_hash(watch.description, write.key);
  const auto [newest, is_new] = watch.newest.try_emplace(series, write.is_marked ? INT64_MIN : watch.since_ms);
  series_ += is_new ? 1 : 0;
  // The next bucket may be on another shard.
  const bool may_be_late =
      !watch.description.buckets.empty() && !write.is_marked && write.oldest_ms < write.now_ms - kPromptMillis;
  if (write.oldest_ms <= newest->second || may_be_late) found_[watch.table->id].rewinds.add(series, write.oldest_ms);
  newest->second = std::max(newest->second, write.newest_ms);
}

}  // namespace ringlet::alerts
