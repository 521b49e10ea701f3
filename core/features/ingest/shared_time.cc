// When in doubt, two points are of different series: that costs a row, whereas the opposite mistake costs a reading.
#include "core/features/ingest/shared_time.h"

#include <algorithm>
#include <array>

#include "core/base/ascii.h"
#include "core/base/must.h"
#include "core/features/ingest/arrival_times.h"
#include "core/features/ingest/limits.h"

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
  return is_identifier(std::string_view(column.name).substr(0, column.name.find("::"))) || is_identifier(column.name);
}

bool is_identifier(std::string_view name) {
  const auto is_word = [name](std::string_view word) {
    return name.size() == word.size() && (name.front() | ' ') == word.front() && lower_case(name) == word;
  };
  return name.ends_with("_id") || name.ends_with("Id") || name.ends_with("ID") ||
         std::ranges::any_of(kIdentifyingWords, is_word);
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

bool SharedTime::has_labels_of(const Row& row, const PointValues& point) const {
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

// A row whose origin is forgotten is recognized by its values, so a point that is sent again never replaces another series' reading.
SharedTime::Match SharedTime::match(const Row& row, const PointValues& point) const {
  if (!has_labels_of(row, point)) return Match::none;
  if (row.origin) return *row.origin == point.origin ? Match::certain : Match::none;
  const auto is_stored = [&](const auto& cell) {
    const auto stored = row.columns.find(cell.first);
    return stored != row.columns.end() && stored->second == cell.second.bytes;
  };
  if (std::ranges::all_of(point.columns, is_stored)) return Match::certain;
  return point.changes_static_tag || point.follows_object ? Match::none : Match::possible;
}

std::optional<int32_t> SharedTime::choose(int32_t nanos, const PointValues& point) const {
  static_assert(kSeriesAtOneTimeMax * kNanosPerMilli <= INT32_MAX);
  std::optional<int32_t> possible, unused;
  for (int64_t place = 0; place < kSeriesAtOneTimeMax; ++place) {
    const auto at = static_cast<int32_t>(nanos + place * kNanosPerMilli);
    const auto row = rows_.lower_bound(at);
    const bool is_used = row != rows_.end() && row->first == at;
    if (!is_used && !unused) unused = at;
    if (row == rows_.end()) break;
    const Match found = is_used ? match(row->second, point) : Match::none;
    if (found == Match::certain) return at;
    if (found == Match::possible && !possible) possible = at;
  }
  return possible ? possible : unused;
}

// The rows of one time differ by an odd step, so that they use different slots of RecentOrigins.
uint64_t SharedTime::hash_of(int32_t nanos) const {
  return key_hash_ + static_cast<uint64_t>(nanos + nanos / kNanosPerMilli);
}

std::optional<int32_t> SharedTime::place(int32_t nanos, const PointValues& point) {
  MUST(nanos >= 0 && nanos < kNanosPerMilli);
  const std::optional<int32_t> at = choose(nanos, point);
  has_replaced_ = false;
  if (!at) return std::nullopt;
  Row& row = rows_[*at];
  row.origin = point.origin;
  for (const auto& [id, value] : point.columns) {
    BytesView& stored = row.columns.try_emplace(id, value.bytes).first->second;
    has_replaced_ |= stored != value.bytes;
    stored = value.bytes;
  }
  origins_.remember(hash_of(*at), point.origin);
  return at;
}

}  // namespace ringlet::ingest
