// Turns rows or columns into the sequences that a BlockWriter takes. Where a row does not use a sequence, the value of the row before is
// repeated, which costs the fewest bits.
#include "core/storage/columns/column_encoder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/row.h"
#include "core/storage/columns/block_writer.h"

namespace ringlet::columns {
namespace {

// The widths of a type's ordered form (core/data/value_ordered.cc), last first; empty if it has no fixed width.
BytesView widths_of(TypeKind type) {
  switch (type) {
    case TypeKind::tinyint:
    case TypeKind::boolean:
      return "\1\1";
    case TypeKind::smallint:
      return "\2\1";
    case TypeKind::int_:
    case TypeKind::date:
    case TypeKind::float_:
      return "\4\1";
    case TypeKind::bigint:
    case TypeKind::timestamp:
    case TypeKind::time:
    case TypeKind::double_:
      return "\10\1";
    case TypeKind::timeuuid:
      return "\10\10\1";
    case TypeKind::uuid:
      return "\10\10\1\1";
    default:
      return {};
  }
}

// A cell, or a row's liveness.
struct Cell {
  uint64_t timestamp = 0, local = 0;
  const char* value = nullptr;
  uint32_t ttl = 0;
  uint16_t value_bytes = 0;
  CellState state = CellState::absent;

  bool is_present() const { return state != CellState::absent; }
  bool expires() const { return state == CellState::expiring; }
  bool has_local() const { return expires() || state == CellState::tombstone; }
  bool has_value() const { return expires() || state == CellState::live; }
  uint64_t skew(uint64_t row_timestamp) const { return local - ttl - seconds_of(row_timestamp); }
};

struct ColumnCells {
  ColumnId id{};
  std::vector<Cell> cells;  // by row
};

// What the cells of a row are predicted from.
struct RowClock {
  uint64_t timestamp = 0, skew = 0;
  uint32_t ttl = 0, boot = 0;
};

void write_zeros(int sequences, BlockWriter& block) {
  for (int i = 0; i < sequences; ++i) block.constant(0);
}

class Encoder {
 public:
  Encoder(const Table& table, const BlockVersion& newest, std::span<const PlainRow> rows)
      : table_(table), newest_(newest), rows_(rows.first(std::min<size_t>(rows.size(), kBlockRowsMax))) {
    slots_.emplace_back();
    clocks_.reserve(rows_.size());
    size_t bytes = 0;
    for (const PlainRow& row : rows_) {
      bytes += row.tail.size() + row.row.size();
      if (bytes > newest.rows_bytes_max) break;
      if (!add_like_last(row.row) && (!parse(row.row) || !add_parsed())) break;
    }
    rows_ = rows_.first(clocks_.size());
    for (ColumnCells& slot : slots_) slot.cells.resize(rows_.size());
  }
  size_t rows() const { return rows_.size(); }

  void encode(const KeyTail& tail, BytesView key_head, Bytes& out) {
    Bytes tails;
    resize_for_overwrite(tails, rows() * tail.bytes());
    std::vector<int64_t> timestamps(rows());
    for (size_t row = 0; row < rows(); ++row) {
      rows_[row].tail.copy(&tails[row * tail.bytes()], tail.bytes());
      timestamps[row] = static_cast<int64_t>(clocks_[row].timestamp);
    }
    BlockWriter block(table_, newest_, {tail, key_head, tails.data(), tail.bytes()}, timestamps, oldest_, live_until_);
    block.optional(of_rows([this](size_t row) { return clocks_[row].ttl; }));
    block.optional(of_rows([this](size_t row) { return clocks_[row].skew; }));
    block.optional(of_rows([this](size_t row) { return clocks_[row].boot; }));
    block.begin_slots(slots_.size() - 1);
    for (size_t i = 0; i < slots_.size(); ++i) {
      write_states(slots_[i].cells, block);
      if (i != 0) write_values(slots_[i], block);
    }
    block.finish(out);
  }

 private:
  // --- rows to slots ---

  // The rows of one write often differ only in their values. Such a row needs no parsing: it has the cells of the row before it.
  bool add_like_last(BytesView row) {
    const size_t index = clocks_.size();
    if (index == 0 || (slots_.size() - 1) * (index + 1) > newest_.cells_max) return false;
    const BytesView last = rows_[index - 1].row;
    if (row.size() != last.size()) return false;
    size_t compared = 0;
    for (const ColumnCells& slot : slots_) {
      if (slot.cells.empty() || slot.cells[index - 1].value_bytes == 0) continue;
      const Cell& cell = slot.cells[index - 1];
      const auto value_at = static_cast<size_t>(cell.value - last.data());
      if (row.substr(compared, value_at - compared) != last.substr(compared, value_at - compared)) return false;
      compared = value_at + cell.value_bytes;
    }
    if (row.substr(compared) != last.substr(compared)) return false;
    clocks_.push_back(clocks_.back());
    for (ColumnCells& slot : slots_) {
      if (slot.cells.empty()) continue;
      Cell& cell = slot.cells[index] = slot.cells[index - 1];
      if (cell.value_bytes != 0) cell.value = row.data() + (cell.value - last.data());
    }
    return true;
  }

  // Fills parsed_, with the liveness first. A row is taken only if building it again gives the same bytes.
  bool parse(BytesView row) {
    parsed_.clear();
    rebuilt_.clear();
    RowReader reader(row);
    RowBuilder builder(rebuilt_);
    const Liveness& liveness = reader.liveness();
    builder.liveness(liveness);
    parsed_.push_back({.kind = liveness.expiring() ? CellKind::expiring : CellKind::live,
                       .at = liveness.at,
                       .ttl = liveness.ttl,
                       .local = liveness.expires,
                       .boot = liveness.boot});
    for (CellView cell; reader.next(cell);) {
      const bool is_in_order = parsed_.size() == 1 || cell.column > parsed_.back().column;
      if (cell.has_path || cell.kind == CellKind::counter || cell.value.size() > newest_.value_bytes_max ||
          !is_in_order)
        return false;
      builder.cell(cell);
      parsed_.push_back(cell);
    }
    builder.finish();
    return !reader.bad() && !row.empty() && rebuilt_ == row;
  }

  std::optional<RowClock> clock_of_parsed() const {
    RowClock clock = clocks_.empty() ? RowClock{} : clocks_.back();
    clock.timestamp = static_cast<uint64_t>(parsed_[parsed_[0].at == kNoTimestamp ? 1 : 0].at.raw);
    bool has_expiry = false, has_skew = false;
    for (const CellView& cell : parsed_) {
      if (cell.kind == CellKind::live) continue;
      if (!std::exchange(has_skew, true)) clock.skew = cell_of(cell).skew(clock.timestamp);
      if (cell.kind != CellKind::expiring) continue;
      if (has_expiry && cell.boot != clock.boot) return std::nullopt;
      if (!std::exchange(has_expiry, true)) clock.ttl = cell.ttl;
      clock.boot = cell.boot;
    }
    return clock;
  }

  static Cell cell_of(const CellView& cell) {
    constexpr CellState kStates[] = {CellState::live, CellState::tombstone, CellState::expiring};
    return {.timestamp = static_cast<uint64_t>(cell.at.raw),
            .local = static_cast<uint64_t>(cell.local.raw),
            .value = cell.value.data(),
            .ttl = cell.ttl,
            .value_bytes = static_cast<uint16_t>(cell.value.size()),
            .state = kStates[static_cast<size_t>(cell.kind)]};
  }

  // Moves `slot` up to where the column is or belongs, and returns whether it is there.
  bool find_slot(ColumnId column, size_t& slot) const {
    while (slot < slots_.size() && slots_[slot].id < column) ++slot;
    return slot < slots_.size() && slots_[slot].id == column;
  }

  bool add_parsed() {
    const size_t row = clocks_.size();
    size_t columns = slots_.size() - 1;
    for (size_t i = 1, slot = 1; i < parsed_.size(); ++i) columns += find_slot(parsed_[i].column, slot) ? 0 : 1;
    const auto clock = clock_of_parsed();
    if (!clock || columns > newest_.columns_max || columns * (row + 1) > newest_.cells_max) return false;
    clocks_.push_back(*clock);
    if (parsed_[0].at != kNoTimestamp) add_cell(slots_[0], row, parsed_[0], false);
    for (size_t i = 1, slot = 1; i < parsed_.size(); ++i) {
      if (!find_slot(parsed_[i].column, slot))
        slots_.insert(slots_.begin() + static_cast<ptrdiff_t>(slot), {parsed_[i].column, {}});
      add_cell(slots_[slot], row, parsed_[i], parsed_[i].is_stripped());
    }
    return true;
  }

  void add_cell(ColumnCells& slot, size_t row, const CellView& cell, bool is_stripped) {
    if (slot.cells.empty())
      slot.cells.resize(std::min(rows_.size(), newest_.cells_max / std::max<size_t>(slots_.size() - 1, 1)));
    slot.cells[row] = cell_of(cell);
    oldest_ = std::min(oldest_, cell.at.raw);
    if (cell.kind == CellKind::tombstone || is_stripped)
      live_until_ = INT64_MIN;
    else if (cell.kind == CellKind::expiring && cell.boot == 0)
      live_until_ = std::min(live_until_, cell.local.raw);
  }

  // --- slots to sequences ---

  template <class Value>
  const Words& of_rows(Value value) {
    scratch_.resize(rows_.size());
    for (size_t row = 0; row < rows_.size(); ++row) scratch_[row] = value(row);
    return scratch_;
  }

  // value(cell, clock) of the rows that use it.
  template <class Value>
  const Words& of_cells(const std::vector<Cell>& cells, bool (Cell::*uses)() const, Value value) {
    uint64_t last = 0;
    return of_rows([&](size_t row) { return last = (cells[row].*uses)() ? value(cells[row], clocks_[row]) : last; });
  }

  void write_states(const std::vector<Cell>& cells, BlockWriter& block) {
    const auto is_plain = [](const Cell& cell, const RowClock& clock) {
      return cell.state == CellState::live && cell.timestamp == clock.timestamp;
    };
    if (std::ranges::equal(cells, clocks_, is_plain)) return write_zeros(4, block);
    block.optional(of_rows([&](size_t row) { return static_cast<uint64_t>(cells[row].state); }));
    const auto timestamp = [](const Cell& cell, const RowClock& clock) { return cell.timestamp - clock.timestamp; };
    const auto ttl = [](const Cell& cell, const RowClock& clock) { return uint64_t{cell.ttl} - clock.ttl; };
    const auto local = [](const Cell& cell, const RowClock& clock) { return cell.skew(clock.timestamp) - clock.skew; };
    block.optional(of_cells(cells, &Cell::is_present, timestamp));
    block.optional(of_cells(cells, &Cell::expires, ttl));
    block.optional(of_cells(cells, &Cell::has_local, local));
  }

  static void write_values(const ColumnCells& slot, BlockWriter& block) {
    std::vector<BytesView> values;
    values.reserve(slot.cells.size());
    std::vector<uint8_t> absent(slot.cells.size());
    for (size_t row = 0; row < absent.size(); ++row) {
      const Cell& cell = slot.cells[row];
      if (cell.has_value())
        values.emplace_back(cell.value, cell.value_bytes);
      else
        absent[row] = 1;
    }
    if (values.empty()) values.emplace_back();
    block.values(slot.id, absent, values);
  }

  const Table& table_;
  const BlockVersion& newest_;
  std::span<const PlainRow> rows_;
  std::vector<ColumnCells> slots_;  // the liveness, then the columns by ID
  std::vector<RowClock> clocks_;
  int64_t oldest_ = INT64_MAX, live_until_ = INT64_MAX;
  std::vector<CellView> parsed_;
  Bytes rebuilt_;
  Words scratch_;
};

// --- columns to sequences ---

uint64_t state_of(const RowColumns& rows) {
  return static_cast<uint64_t>(rows.ttl == 0 ? CellState::live : CellState::expiring);
}

void write_column(const RowColumns& rows, const RowColumns::Column& column, RowRange range, Words& words,
                  BlockWriter& block) {
  const auto all = range.of(column.words);
  BlockWriter::Absent absent;
  if (column.absent.empty()) {
    block.constant(state_of(rows));
    words.assign(all.begin(), all.end());
  } else {
    absent = range.of(column.absent);
    words.clear();
    for (const uint8_t is_absent : absent)
      words.push_back(is_absent != 0 ? static_cast<uint64_t>(CellState::absent) : state_of(rows));
    block.optional(words);
    words.clear();
    for (size_t row = 0; row < all.size(); ++row)
      if (absent[row] == 0) words.push_back(all[row]);
  }
  write_zeros(3, block);
  if (column.width != 0) return block.values(column.id, absent, column.width, words);
  std::vector<BytesView> values(words.size());
  std::ranges::transform(words, values.begin(), [&rows](uint64_t word) { return rows.string(word); });
  block.values(column.id, absent, values);
}

}  // namespace

KeyTail::KeyTail(const Table& table) {
  for (size_t i = table.clustering.size(); i > 0; --i) {
    const BytesView widths = widths_of(table.clustering[i - 1].type->kind);
    if (widths.empty() || widths_.size() + widths.size() > kKeyFieldsMax) break;
    for (const char width : widths) {
      widths_.insert(widths_.begin(), static_cast<uint8_t>(width));
      bytes_ += static_cast<uint8_t>(width);
    }
  }
}

bool may_be_encoded(const KeyTail& tail, size_t prefix_bytes, size_t key_bytes, size_t row_bytes,
                    const BlockVersion& newest) {
  return tail.bytes() != 0 && key_bytes >= prefix_bytes + tail.bytes() + 2 && key_bytes <= kKeyBytesMax &&
         row_bytes <= newest.row_bytes_max;
}

size_t encode_block(const Table& table, const KeyTail& tail, BytesView key_head, std::span<const PlainRow> rows,
                    size_t rows_min, Bytes& out, const BlockVersion& newest) {
  MUST(rows_min > 0 && partition_prefix_bytes(key_head) != 0);
  Encoder encoder(table, newest, rows);
  if (encoder.rows() >= rows_min) encoder.encode(tail, key_head, out);
  return encoder.rows();
}

size_t encode_block(const Table& table, const KeyTail& tail, BytesView key_head, const RowColumns& rows, RowRange range,
                    Bytes& out, const BlockVersion& newest) {
  MUST(range.count > 0 && rows.columns.size() <= newest.columns_max && rows.position_bytes >= tail.bytes());
  range.count =
      std::min<size_t>({range.count, kBlockRowsMax, newest.cells_max / std::max<size_t>(rows.columns.size(), 1)});
  const std::span<const int64_t> timestamps = range.of(rows.timestamps);
  const int64_t live_until = rows.ttl != 0 && rows.boot == 0 ? bounds_of(range.of(rows.expiries)).first : INT64_MAX;
  const char* const first_tail = rows.positions.data() + (range.first + 1) * rows.position_bytes - tail.bytes();
  BlockWriter block(table, newest, {tail, key_head, first_tail, rows.position_bytes}, timestamps,
                    bounds_of(timestamps).first, live_until);
  Words words(rows.ttl == 0 ? 1 : range.count);
  for (size_t i = 0; rows.ttl != 0 && i < range.count; ++i)
    words[i] = static_cast<uint64_t>(rows.expiries[range.first + i]) - rows.ttl -
               seconds_of(static_cast<uint64_t>(timestamps[i]));
  block.constant(rows.ttl);
  block.optional(words);
  block.constant(rows.ttl == 0 ? 0 : rows.boot);
  const auto is_used = [range](const RowColumns::Column& column) { return column.cells(range) != 0; };
  block.begin_slots(static_cast<size_t>(std::ranges::count_if(rows.columns, is_used)));
  block.constant(state_of(rows));
  write_zeros(3, block);
  for (const RowColumns::Column& column : rows.columns)
    if (is_used(column)) write_column(rows, column, range, words, block);
  block.finish(out);
  return range.count;
}

}  // namespace ringlet::columns
