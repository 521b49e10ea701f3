// When in doubt, two points are of different series: that costs a row, whereas the opposite mistake costs a reading.
#include "core/ingest/shared_time.h"

#include <algorithm>
#include <array>

#include "core/base/ascii.h"
#include "core/ingest/arrival_times.h"
#include "core/ingest/limits.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kOriginsKept = 4096;
constexpr std::array<std::string_view, 8> kIdentifyingWords = {"id",   "dev",     "device",  "sensor",
                                                               "node", "channel", "address", "serial"};

}  // namespace

bool is_label(const Column& column) {
  const TypeKind kind = column.type->kind;
  if (kind == TypeKind::text || kind == TypeKind::ascii || kind == TypeKind::uuid || kind == TypeKind::inet)
    return true;
  const std::string name = lower_case(column.name);
  return name.ends_with("_id") || column.name.ends_with("Id") || column.name.ends_with("ID") ||
         std::ranges::find(kIdentifyingWords, name) != kIdentifyingWords.end();
}

std::optional<uint64_t> RecentOrigins::find(uint64_t row) const {
  if (slots_.empty()) return std::nullopt;
  const Slot& slot = slots_[static_cast<size_t>(row % kOriginsKept)];
  return slot.row == row ? std::optional(slot.origin) : std::nullopt;
}

void RecentOrigins::remember(uint64_t row, uint64_t origin) {
  slots_.resize(kOriginsKept);
  slots_[static_cast<size_t>(row % kOriginsKept)] = {row, origin};
}

void SharedTime::add_stored(int32_t nanos, BytesView row, const Deletion& of_partition) {
  RowReader reader(row);
  const Deletion deletion = newer(reader.deletion(), of_partition);
  Row stored{.origin = origins_.find(hash_of(nanos))};
  for (CellView cell; reader.next(cell);)
    if (cell.kind != CellKind::tombstone && !cell.is_stripped() && !deletion.covers(cell.at))
      stored.columns.emplace(cell.column, cell.value);
  if (!stored.columns.empty()) rows_.emplace(nanos, std::move(stored));
}

bool SharedTime::is_of_series(const Row& row, const PointValues& point) const {
  if (row.origin && *row.origin != point.origin) return false;
  for (const auto& [id, value] : point.columns) {
    if (!value.is_label) continue;
    const auto stored = row.columns.find(id);
    if (stored == row.columns.end() || stored->second != value.bytes) return false;
  }
  const auto is_further_label = [&](const auto& cell) {
    const Column* column = point.columns.contains(cell.first) ? nullptr : table_.find(cell.first);
    return column != nullptr && is_label(*column);
  };
  return !point.names_all_labels || std::ranges::none_of(row.columns, is_further_label);
}

std::optional<int32_t> SharedTime::place(int32_t nanos, const PointValues& point) {
  const auto end = static_cast<int32_t>(std::min(nanos + kSeriesAtOneTimeMax, kNanosPerMilli));
  for (auto row = rows_.lower_bound(nanos); nanos < end; ++row, ++nanos)
    if (row == rows_.end() || row->first != nanos || is_of_series(row->second, point)) break;
  if (nanos == end) return std::nullopt;
  Row& row = rows_[nanos];
  row.origin = point.origin;
  for (const auto& [id, value] : point.columns) row.columns[id] = value.bytes;
  origins_.remember(hash_of(nanos), point.origin);
  return nanos;
}

}  // namespace ringlet::ingest
