// A column's type is looked up at its first cell. A value of another width makes the column unbounded.
#include "core/storage/stream/column_bounds.h"

#include <algorithm>
#include <array>
#include <bit>

#include "core/base/must.h"
#include "core/series/description.h"

namespace ringlet {
namespace {

uint8_t width_of_numbers(TypeKind type) {
  switch (type) {
    case TypeKind::tinyint:
      return 1;
    case TypeKind::smallint:
      return 2;
    case TypeKind::int_:
    case TypeKind::float_:
      return 4;
    case TypeKind::bigint:
    case TypeKind::double_:
      return 8;
    default:
      return 0;
  }
}

}  // namespace

ColumnBounds::ColumnBounds(const Table& table) {
  const ringlet::Column* const time = table.clustering.empty() ? nullptr : series::time_column(table);
  is_known_ = time != nullptr && time->kind == ColumnKind::clustering && !table.is_counter;
}

void ColumnBounds::Column::include(uint64_t stored) {
  const unsigned unused = 64 - (8U * width);
  auto word = static_cast<uint64_t>(static_cast<int64_t>(stored << unused) >> unused);
  if (order == WordOrder::doubles && width == 4)
    word = std::bit_cast<uint64_t>(double{std::bit_cast<float>(static_cast<uint32_t>(stored))});
  const uint64_t rank = rank_of_word(order, word);
  ranks = {std::min(ranks.low, rank), std::max(ranks.high, rank)};
}

// Cells come in the order of their columns, so the one after the last is tried first.
ColumnBounds::Column* ColumnBounds::find(const Table& table, ColumnId id) {
  if (!is_known_) return nullptr;
  if (last_ + 1U < columns_.size() && columns_[last_ + 1U].id == id) return &columns_[++last_];
  auto found = std::ranges::lower_bound(columns_, id, {}, &Column::id);
  if (found == columns_.end() || found->id != id) {
    if (columns_.size() == kColumnsMax) {
      is_known_ = false;
      columns_.clear();  // a memtable's size never shrinks
      return nullptr;
    }
    const ringlet::Column* const column = table.find(id);
    const TypeKind type = column != nullptr ? column->type->kind : TypeKind::blob;
    const bool is_real = type == TypeKind::double_ || type == TypeKind::float_;
    found = columns_.insert(found, {id, width_of_numbers(type), is_real ? WordOrder::doubles : WordOrder::integers});
  }
  last_ = static_cast<uint8_t>(found - columns_.begin());
  return &*found;
}

void ColumnBounds::add(const Table& table, const CellView& cell) {
  Column* const column = cell.kind == CellKind::tombstone ? nullptr : find(table, cell.column);
  if (column == nullptr || column->width == 0) return;
  if (cell.value.size() != column->width) {
    column->width = 0;
    return;
  }
  std::array<char, 8> word{};
  std::ranges::copy(cell.value, word.end() - column->width);
  column->include(load_big<uint64_t>(word.data()));
}

void ColumnBounds::add(const Table& table, ColumnId id, uint8_t width, std::span<const uint64_t> words,
                       std::span<const uint8_t> absent) {
  Column* const column = find(table, id);
  if (column == nullptr) return;
  if (width != column->width) column->width = 0;
  if (column->width == 8 && absent.empty()) {
    for (size_t at = 0; at < words.size(); at += kLoopWordsMax) {
      const RankRange more =
          word_loops().extremes(column->order, words.subspan(at, std::min(kLoopWordsMax, words.size() - at)));
      column->ranks = {std::min(column->ranks.low, more.low), std::max(column->ranks.high, more.high)};
    }
    return;
  }
  for (size_t row = 0; column->width != 0 && row < words.size(); ++row)
    if (absent.empty() || absent[row] == 0) column->include(words[row]);
}

std::optional<RankRange> ColumnBounds::of(ColumnId column, WordOrder order) const {
  if (!is_known_) return RankRange{};
  const auto found = std::ranges::lower_bound(columns_, column, {}, &Column::id);
  if (found == columns_.end() || found->id != column) return std::nullopt;
  if (found->width == 0 || found->order != order) return RankRange{};
  return found->ranks.low <= found->ranks.high ? std::optional(found->ranks) : std::nullopt;
}

void ColumnBounds::encode(ByteWriter& out) const {
  MUST(is_known_);
  out.unsigned_vint(columns_.size());
  for (const Column& column : columns_) {
    out.unsigned_vint(column.id.raw);
    out.u8(column.width);
    out.u8(static_cast<uint8_t>(column.order));
    out.little(column.ranks.low);
    out.little(column.ranks.high);
  }
}

std::optional<ColumnBounds> ColumnBounds::decode(ByteReader& in) {
  ColumnBounds bounds;
  bounds.is_known_ = true;
  const uint64_t count = in.unsigned_vint();
  if (count > kColumnsMax) return std::nullopt;
  bounds.columns_.reserve(static_cast<size_t>(count));
  while (bounds.columns_.size() < count) {
    const uint64_t id = in.unsigned_vint();
    const uint8_t width = in.u8();
    const uint8_t order = in.u8();
    const bool ascends = bounds.columns_.empty() || bounds.columns_.back().id.raw < id;
    if (id > UINT32_MAX || !ascends || width > 8 || order > 1) return std::nullopt;
    bounds.columns_.push_back({ColumnId{static_cast<uint32_t>(id)},
                               width,
                               static_cast<WordOrder>(order),
                               {in.little<uint64_t>(), in.little<uint64_t>()}});
  }
  return in.bad() ? std::nullopt : std::optional(std::move(bounds));
}

}  // namespace ringlet
