// Takes rows apart into slots, and writes each slot as sequences. Where a row does not use a sequence, the value of the row before is
// repeated, which costs the fewest bits.
#include "core/storage/columns/column_encoder.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/row.h"
#include "core/storage/columns/column_block.h"

namespace ringlet::columns {
namespace {

constexpr size_t kRowBytesMax = 2u << 10;
// A point read decodes every column of its row. Beyond this many, columns prefer codes that have random access.
constexpr size_t kNarrowColumnsMax = 3;
constexpr unsigned kWideSerialPenalty = 3;
using Words = std::vector<uint64_t>;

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
  uint8_t value_bytes = 0;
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

// Finds the distinct words of a column, unless more than half of them are.
class Distinct {
 public:
  explicit Distinct(const Words& words)
      : shift_(63 - width_of(words.size())), table_(size_t{2} << width_of(words.size())) {
    ids_.reserve(words.size());
    for (const uint64_t word : words) {
      ids_.push_back(id_of(word));
      if (entries_.size() > words.size() / 2) return;
    }
  }
  bool are_few() const { return entries_.size() <= ids_.size() / 2; }
  size_t size() const { return entries_.size(); }

  // Sorts the entries by rank(word), and gives each word's index among them.
  template <class Rank>
  void sort(Rank rank, Words& sorted, Words& indexes) {
    std::vector<std::pair<uint64_t, uint64_t>> order;
    for (size_t id = 0; id < entries_.size(); ++id) order.emplace_back(rank(entries_[id]), id);
    std::ranges::sort(order);
    Words index_of(order.size());
    for (const auto& [ranked, id] : order) {
      index_of[id] = sorted.size();
      sorted.push_back(entries_[id]);
    }
    for (const uint16_t id : ids_) indexes.push_back(index_of[id]);
  }

 private:
  uint16_t id_of(uint64_t word) {
    auto at = static_cast<size_t>((word ^ word >> 32) * 0x9E3779B97F4A7C15u >> shift_);
    while (table_[at] != 0 && entries_[table_[at] - 1] != word) at = (at + 1) & (table_.size() - 1);
    if (table_[at] == 0) {
      entries_.push_back(word);
      table_[at] = static_cast<uint16_t>(entries_.size());
    }
    return table_[at] - 1;
  }

  const unsigned shift_;
  std::vector<uint16_t> table_, ids_;
  Words entries_;
};

class Encoder {
 public:
  Encoder(const Table& table, std::span<const PlainRow> rows)
      : table_(table), rows_(rows.first(std::min<size_t>(rows.size(), kBlockRowsMax))) {
    slots_.emplace_back();
    clocks_.reserve(rows_.size());
    size_t bytes = 0;
    for (const PlainRow& row : rows_) {
      bytes += row.tail.size() + row.row.size();
      if (bytes > kBlockBytesMax / 2) break;
      if (!add_like_last(row.row) && (!parse(row.row) || !add_parsed())) break;
    }
    rows_ = rows_.first(clocks_.size());
    for (ColumnCells& slot : slots_) slot.cells.resize(rows_.size());
  }
  size_t rows() const { return rows_.size(); }

  void encode(const KeyTail& tail, BytesView key_head, Bytes& out) {
    bits_.number(rows_.size());
    bits_.signed_number(static_cast<uint64_t>(oldest_));
    bits_.flag(live_until_ != INT64_MAX);
    if (live_until_ != INT64_MAX) bits_.signed_number(static_cast<uint64_t>(live_until_));
    const Words first_field = write_key(tail, key_head);
    write_time(first_field);
    write_optional(of_rows([this](size_t row) { return clocks_[row].ttl; }), bits_);
    write_optional(of_rows([this](size_t row) { return clocks_[row].skew; }), bits_);
    write_optional(of_rows([this](size_t row) { return clocks_[row].boot; }), bits_);
    bits_.number(slots_.size() - 1);
    if (slots_.size() - 1 > kNarrowColumnsMax) serial_penalty_ = kWideSerialPenalty;
    write_states(slots_[0].cells);
    for (size_t i = 1; i < slots_.size(); ++i) {
      write_states(slots_[i].cells);
      bits_.number(slots_[i].id.raw - (i == 1 ? 0 : slots_[i - 1].id.raw + 1));
      write_values(slots_[i]);
    }
    frame_block(Bytes(key_head).append(rows_[0].tail).append(1, '\x01'), strings_, out);
    bits_.finish(out);
  }

 private:
  // --- rows to slots ---

  // The rows of one write often differ only in their values. Such a row needs no parsing: it has the cells of the row before it.
  bool add_like_last(BytesView row) {
    const size_t index = clocks_.size();
    if (index == 0 || (slots_.size() - 1) * (index + 1) > kBlockCellsMax) return false;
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
      if (cell.has_path || cell.kind == CellKind::counter || cell.value.size() > kValueBytesMax || !is_in_order)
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
            .value_bytes = static_cast<uint8_t>(cell.value.size()),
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
    if (!clock || columns > kBlockColumnsMax || columns * (row + 1) > kBlockCellsMax) return false;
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
      slot.cells.resize(std::min(rows_.size(), kBlockCellsMax / std::max<size_t>(slots_.size() - 1, 1)));
    slot.cells[row] = cell_of(cell);
    oldest_ = std::min(oldest_, cell.at.raw);
    if (cell.kind == CellKind::tombstone || is_stripped)
      live_until_ = INT64_MIN;
    else if (cell.kind == CellKind::expiring && cell.boot == 0)
      live_until_ = std::min(live_until_, cell.local.raw);
  }

  // --- slots to bits ---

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

  // Spreads the words of the cells that have a value over all rows.
  const Words& spread(const std::vector<Cell>& cells, const Words& words) {
    size_t used = 0;
    return of_rows([&](size_t row) { return words[std::max<size_t>(used += cells[row].has_value() ? 1 : 0, 1) - 1]; });
  }

  static bool are_zeros(const Words& words) {
    return std::ranges::all_of(words, [](uint64_t word) { return word == 0; });
  }

  void write_optional(const Words& words, BitWriter& out) const {
    const bool is_stored = !are_zeros(words);
    out.flag(is_stored);
    if (is_stored) encode_sequence(words, serial_penalty_, out);
  }

  // Returns the differences of the first field; empty if there is none.
  Words write_key(const KeyTail& tail, BytesView key_head) {
    BitWriter fields;
    Words first_field;
    size_t count = 0, at = 0, skipped = key_head.size() - partition_prefix_bytes(key_head) - 1;
    for (const size_t width : tail.widths()) {
      const uint64_t first = load_field(rows_[0].tail.data() + at, width);
      const Words& differences =
          of_rows([&](size_t row) { return load_field(rows_[row].tail.data() + at, width) - first; });
      at += width;
      if (are_zeros(differences)) {
        skipped += width;
        continue;
      }
      fields.number(std::exchange(skipped, 0));
      fields.bits(width - 1, 3);
      encode_sequence(differences, 0, fields);
      if (count++ == 0) first_field = differences;
    }
    bits_.number(count);
    bits_.append(fields);
    return first_field;
  }

  // A live write's timestamp follows the row's own time, which may be in milliseconds or microseconds and may descend.
  int64_t clock_factor(const Words& field) const {
    int64_t best = 0;
    size_t best_bits = SIZE_MAX;
    for (const int64_t factor : {0, 1000, -1000, 1, -1}) {
      const auto time = [&](size_t row) { return clocks_[row].timestamp - static_cast<uint64_t>(factor) * field[row]; };
      size_t bits = 0;
      for (size_t row = 2; row < field.size(); row += 1 + field.size() / 64)
        bits += width_of(fold_sign(time(row) - 2 * time(row - 1) + time(row - 2)));
      if (bits < best_bits) best = factor;
      best_bits = std::min(best_bits, bits);
    }
    return best;
  }

  void write_time(const Words& field) {
    const auto factor = static_cast<uint64_t>(clock_factor(field)), oldest = static_cast<uint64_t>(oldest_);
    bits_.signed_number(factor);
    write_optional(
        of_rows([&](size_t row) { return clocks_[row].timestamp - oldest - (factor == 0 ? 0 : factor * field[row]); }),
        bits_);
  }

  void write_states(const std::vector<Cell>& cells) {
    const auto is_plain = [](const Cell& cell, const RowClock& clock) {
      return cell.state == CellState::live && cell.timestamp == clock.timestamp;
    };
    if (std::ranges::equal(cells, clocks_, is_plain)) return bits_.bits(0, 4);  // all four sequences are zeros
    write_optional(of_rows([&](size_t row) { return static_cast<uint64_t>(cells[row].state); }), bits_);
    const auto timestamp = [](const Cell& cell, const RowClock& clock) { return cell.timestamp - clock.timestamp; };
    const auto ttl = [](const Cell& cell, const RowClock& clock) { return uint64_t{cell.ttl} - clock.ttl; };
    const auto local = [](const Cell& cell, const RowClock& clock) { return cell.skew(clock.timestamp) - clock.skew; };
    write_optional(of_cells(cells, &Cell::is_present, timestamp), bits_);
    write_optional(of_cells(cells, &Cell::expires, ttl), bits_);
    write_optional(of_cells(cells, &Cell::has_local, local), bits_);
  }

  static void write_coding(const ValueCoding& coding, BitWriter& out) {
    out.bits(static_cast<unsigned>(coding.kind) | unsigned{coding.width} << 2 | unsigned{coding.exponent} << 7, 12);
  }

  void write_words(const ValueCoding& coding, const Words& words, BitWriter& out) const {
    Words digits(words.size()), corrections(words.size());
    uint64_t last = 0;
    for (size_t i = 0; i < words.size(); ++i) {
      digits[i] = last = digits_of(coding, words[i], last);
      corrections[i] = words[i] - coding.predict(last);
    }
    write_optional(digits, out);
    write_optional(corrections, out);
  }

  void write_values(const ColumnCells& slot) {
    std::vector<BytesView> values;
    values.reserve(rows_.size());
    for (const Cell& cell : slot.cells)
      if (cell.has_value()) values.emplace_back(cell.value, cell.value_bytes);
    if (values.empty()) values.emplace_back();
    const Column* const column = table_.find(slot.id);
    Words words;
    const ValueCoding coding = choose_coding(column == nullptr ? TypeKind::blob : column->type->kind, values, words);
    write_coding(coding, bits_);
    if (coding.kind == ValueKind::bytes) return write_strings(slot.cells, values);
    BitWriter plain, indexed;
    plain.number(0);
    write_words(coding, spread(slot.cells, words), plain);
    const bool has_dictionary = plain.size() > rows_.size() && write_dictionary(slot.cells, coding, words, indexed);
    bits_.append(has_dictionary && indexed.size() < plain.size() ? indexed : plain);
  }

  bool write_dictionary(const std::vector<Cell>& cells, const ValueCoding& coding, const Words& words, BitWriter& out) {
    Distinct distinct(words);
    if (!distinct.are_few()) return false;
    Words entries, indexes;
    distinct.sort([&coding](uint64_t word) { return digits_of(coding, word, 0) ^ uint64_t { 1 } << 63; }, entries,
                  indexes);
    out.number(entries.size());
    write_words(coding, entries, out);
    write_optional(spread(cells, indexes), out);
    return true;
  }

  // Entries are numbered in the order of their first use, so the indexes of distinct strings form a line.
  void write_strings(const std::vector<Cell>& cells, const std::vector<BytesView>& values) {
    std::map<BytesView, uint64_t> index_of;
    Words lengths, indexes;
    for (const BytesView value : values) {
      const auto [entry, is_new] = index_of.try_emplace(value, lengths.size());
      indexes.push_back(entry->second);
      if (!is_new) continue;
      lengths.push_back(value.size());
      strings_ += value;
    }
    bits_.number(lengths.size());
    encode_sequence(lengths, 0, bits_);
    write_optional(spread(cells, indexes), bits_);
  }

  const Table& table_;
  std::span<const PlainRow> rows_;
  std::vector<ColumnCells> slots_;  // the liveness, then the columns by ID
  std::vector<RowClock> clocks_;
  int64_t oldest_ = INT64_MAX, live_until_ = INT64_MAX;
  std::vector<CellView> parsed_;
  Bytes rebuilt_, strings_;
  Words scratch_;
  BitWriter bits_;
  unsigned serial_penalty_ = 0;
};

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

bool may_be_encoded(const KeyTail& tail, size_t prefix_bytes, size_t key_bytes, size_t row_bytes) {
  return tail.bytes() != 0 && key_bytes >= prefix_bytes + tail.bytes() + 2 && key_bytes <= kKeyBytesMax &&
         row_bytes <= kRowBytesMax;
}

size_t encode_block(const Table& table, const KeyTail& tail, BytesView key_head, std::span<const PlainRow> rows,
                    size_t rows_min, Bytes& out) {
  MUST(rows_min > 0 && partition_prefix_bytes(key_head) != 0);
  Encoder encoder(table, rows);
  if (encoder.rows() >= rows_min) encoder.encode(tail, key_head, out);
  return encoder.rows();
}

}  // namespace ringlet::columns
