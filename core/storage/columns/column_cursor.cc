// Searches compare the first key field as an integer, and build a key only on a tie.
#include "core/storage/columns/column_cursor.h"

#include <algorithm>
#include <utility>

#include "core/base/must.h"

namespace ringlet::columns {
namespace {

constexpr SequenceId kFirstField = 1;
constexpr size_t kLivenessAt = 1;  // in an encoded row, after its flags

bool has_value(uint64_t state) {
  return state == static_cast<uint64_t>(CellState::live) || state == static_cast<uint64_t>(CellState::expiring);
}

// The first number in [low, high) that is not below.
template <class IsBelow>
uint32_t partition_point(uint32_t low, uint32_t high, IsBelow is_below) {
  while (low < high) {
    const uint32_t middle = (low + high) / 2;
    const bool below = is_below(middle);
    low = below ? middle + 1 : low;
    high = below ? high : middle;
  }
  return low;
}

}  // namespace

void ColumnCursor::open(BytesView prepared) {
  block_ = prepared;
  head_ = &head_of(prepared);
  sequences_ = reinterpret_cast<const ParsedSequence*>(prepared.data() + head_->sequences_at);
  reader_ = {prepared.data() + head_->bits_at,
             reinterpret_cast<const ParsedGroup*>(prepared.data() + head_->groups_at)};
  bad_ = reads_groups_ = has_read_row_ = is_shape_varying_ = false;
  first_field_group_ = words_group_ = kNoGroup;
  timestamp_bytes_ = 0;
  loaded_.clear();
  first_key().copy(key_, head_->key_bytes);
}

const uint64_t* ColumnCursor::group(SequenceId id, uint32_t index) {
  if (loaded_.empty()) {
    loaded_.assign(head_->sequences, kNoGroup);
    groups_.resize(size_t{kGroupRows} * head_->sequences);
  }
  uint64_t* const values = groups_.data() + size_t{kGroupRows} * id;
  if (std::exchange(loaded_[id], static_cast<uint8_t>(index)) != index)
    bad_ |= !reader_.read_group(sequences_[id], index, rows_in(index), values);
  return values;
}

inline uint64_t ColumnCursor::at(SequenceId id, uint32_t row) {
  if (id == 0) return 0;
  if (reads_groups_ && sequences_[id].factor != 0) return group(id, row / kGroupRows)[row % kGroupRows];
  uint64_t value = 0;
  bad_ |= !reader_.read_one(sequences_[id], row, value);
  return value;
}

// --- keys ---

void ColumnCursor::load_first_field(uint32_t group) {
  first_field_group_ = static_cast<uint8_t>(group);
  if (reader_.read_group(sequences_[kFirstField], group, rows_in(group), first_fields_.data())) return;
  bad_ = true;
  first_fields_.fill(0);
}

uint64_t ColumnCursor::first_field(uint32_t row) {
  if (head_->fields == 0) return 0;
  if (row / kGroupRows != first_field_group_) {
    if (sequences_[kFirstField].factor == 0 || !has_read_row_) return at(kFirstField, row);
    load_first_field(row / kGroupRows);
  }
  return first_fields_[row % kGroupRows];
}

BytesView ColumnCursor::key(uint32_t row) { return key(row, first_field(row)); }

BytesView ColumnCursor::key(uint32_t row, uint64_t first_field) {
  for (SequenceId i = 0; i < head_->fields; ++i) {
    const KeyField field = head_->field[i];
    store_field(key_ + field.offset, field.width, i == 0 ? first_field : at(kFirstField + i, row));
  }
  return {key_, head_->key_bytes};
}

// Compares the target with the bytes [begin, end) of the keys.
uint32_t ColumnCursor::find(BytesView target, size_t begin, size_t end) {
  if (head_->fields == 0) return first_key().substr(begin, end - begin) < target ? rows() : 0;
  const KeyField field = head_->field[0];
  const size_t common = field.offset - begin;
  if (const int order = first_key().substr(begin, common).compare(target.substr(0, common)); order != 0)
    return order < 0 ? rows() : 0;
  char padded[8] = {};
  target.copy(padded, field.width, common);
  const uint64_t wanted = load_field(padded, field.width);
  const auto is_below = [&](uint32_t row, uint64_t value) {
    return value != wanted ? value < wanted : key(row, value).substr(begin, end - begin) < target;
  };
  const ParsedSequence sequence = sequences_[kFirstField];
  if (sequence.factor == 0)
    return partition_point(0, rows(), [&](uint32_t row) { return is_below(row, sequence.base + sequence.step * row); });
  const auto is_row_below = [&](uint32_t row) {
    uint64_t value = 0;
    bad_ |= !reader_.read_one(sequence, row, value);
    return is_below(row, value);
  };
  // Times that jitter stay near their line, which then names the row of a point read. With one field, no earlier row has that time.
  if (!has_read_row_ && head_->fields == 1 && sequence.step != 0) {
    const uint64_t nearest = (wanted - sequence.base + sequence.step / 2) / sequence.step;
    const auto row = static_cast<uint32_t>(nearest);
    if (nearest < rows() && at(kFirstField, row) == wanted) return is_below(row, wanted) ? row + 1 : row;
  }
  uint32_t group = first_field_group_;
  if (group == kNoGroup || wanted <= first_fields_[0] || wanted >= first_fields_[rows_in(group) - 1]) {
    group = partition_point(1, groups_of(rows()), [&](uint32_t index) { return is_row_below(index * kGroupRows); }) - 1;
  }
  const uint32_t first = group * kGroupRows, last = first + rows_in(group);
  if (group != first_field_group_) {
    if (!has_read_row_ && reader_.has_random_access(sequence, group)) return partition_point(first, last, is_row_below);
    load_first_field(group);
  }
  return partition_point(first, last, [&](uint32_t row) { return is_below(row, first_fields_[row - first]); });
}

// --- rows ---

uint64_t ColumnCursor::entry(const Slot& slot, uint64_t index) {
  bad_ |= index >= slot.entries;
  const size_t offset =
      head_->dictionaries_at + slot.dictionary_at + 8 * static_cast<size_t>(index < slot.entries ? index : 0);
  return load_little<uint64_t>(block_.data() + offset);
}

BytesView ColumnCursor::stored_value(const Slot& slot, uint32_t row) {
  const ValueCoding coding = slot.coding;
  const uint64_t digits = at(slot.digits, row);
  const uint64_t word = slot.entries != 0 ? entry(slot, digits) : coding.predict(digits) + at(slot.corrections, row);
  if (coding.kind != ValueKind::bytes) return coding.bytes_of(word, number_);
  return {block_.data() + head_->strings_at + offset_of_string(word), bytes_of_string(word)};
}

// Everything but the column and the value. Returns false if the row has no such cell.
inline bool ColumnCursor::read_cell(const Slot& slot, uint32_t row, const Clock& clock, CellView& cell) {
  const uint64_t state = at(slot.state, row);
  if (state == static_cast<uint64_t>(CellState::absent)) return false;
  cell.at = Timestamp{static_cast<int64_t>(clock.timestamp + at(slot.timestamp, row))};
  bad_ |= cell.at == kNoTimestamp || state > static_cast<uint64_t>(CellState::tombstone);
  if (state == static_cast<uint64_t>(CellState::live)) return !bad_;
  const bool expires = state == static_cast<uint64_t>(CellState::expiring);
  cell.kind = expires ? CellKind::expiring : CellKind::tombstone;
  cell.ttl = expires ? static_cast<uint32_t>(clock.ttl + at(slot.ttl, row)) : 0;
  cell.boot = expires ? static_cast<uint32_t>(clock.boot) : 0;
  cell.local = Seconds{static_cast<int64_t>(seconds_of(clock.timestamp) + cell.ttl + clock.skew + at(slot.local, row))};
  return !bad_;
}

BytesView ColumnCursor::row(uint32_t row) {
  reads_groups_ = std::exchange(has_read_row_, true);
  const uint64_t followed = head_->clock_factor == 0 ? 0 : head_->clock_factor * first_field(row);
  const uint64_t timestamp = head_->time_base + at(head_->time, row) + followed;
  if (timestamp_bytes_ == 0 || !overwrite_row(row, timestamp)) {
    build_row(row, timestamp);
    if (reads_groups_ && !is_shape_varying_) note_shape(timestamp);
  }
  return bad_ ? BytesView{} : row_;
}

void ColumnCursor::build_row(uint32_t row, uint64_t timestamp) {
  const Clock clock{timestamp, at(head_->ttl, row), at(head_->skew, row), at(head_->boot, row)};
  const std::span<const Slot> slots = slots_of(block_);
  row_.clear();
  RowBuilder builder(row_);
  if (CellView marker; read_cell(slots[0], row, clock, marker)) {
    bad_ |= marker.kind == CellKind::tombstone;
    builder.liveness({marker.at, marker.ttl, marker.local, marker.boot});
  }
  const auto add_cell = [&](const Slot& slot) {
    CellView cell{.column = ColumnId{slot.column}};
    if (!read_cell(slot, row, clock, cell)) return;
    if (cell.kind != CellKind::tombstone) cell.value = stored_value(slot, row);
    builder.cell(cell);
  };
  if (only_ && !builder.empty()) {
    for (const ColumnId column : *only_)
      if (const Slot* const found = slot(column)) add_cell(*found);
  } else {
    std::ranges::for_each(slots.subspan(1), add_cell);
  }
  builder.finish();
  bad_ |= row_.empty();
}

// Every row has a liveness and a number of a fixed width in each column, all with the row's timestamp and without a TTL.
bool ColumnCursor::has_one_shape() const {
  const auto is_always_live = [this](const Slot& slot) {
    return is_uniform(slot) && sequences_[slot.state].base == static_cast<uint64_t>(CellState::live) &&
           slot.timestamp == 0;
  };
  const auto has_fixed_width = [](const Slot& slot) {
    const ValueCoding coding = slot.coding;
    return (coding.kind == ValueKind::integer || coding.kind == ValueKind::floating) && coding.width != 0;
  };
  const std::span<const Slot> slots = slots_of(block_);
  return std::ranges::all_of(slots, is_always_live) && std::ranges::all_of(slots.subspan(1), has_fixed_width);
}

// Finds the places in row_ that overwrite_row() changes.
void ColumnCursor::note_shape(uint64_t timestamp) {
  timestamp_bytes_ = 0;
  is_shape_varying_ = bad_ || only_ || !has_one_shape();
  if (is_shape_varying_) return;
  value_offsets_.clear();
  RowReader reader(row_);
  for (CellView cell; reader.next(cell);)
    value_offsets_.push_back(static_cast<uint32_t>(cell.value.data() - row_.data()));
  std::array<char, kVintBytesMax> vint{};
  timestamp_bytes_ = store_unsigned_vint(vint.data(), zigzag(static_cast<int64_t>(timestamp)));
  MUST(value_offsets_.size() + 1 == head_->slots);
  MUST(BytesView(row_).substr(kLivenessAt).starts_with(BytesView(vint.data(), timestamp_bytes_)));
  words_.resize(value_offsets_.size() * kGroupRows);
}

// Returns false if the timestamp does not fit into the place of the last one.
bool ColumnCursor::overwrite_row(uint32_t row, uint64_t timestamp) {
  const Timestamp at{static_cast<int64_t>(timestamp)};
  std::array<char, kVintBytesMax> vint{};
  if (at == kNoTimestamp || store_unsigned_vint(vint.data(), zigzag(at.raw)) != timestamp_bytes_) return false;
  char* const bytes = row_.data();
  std::copy_n(vint.data(), timestamp_bytes_, bytes + kLivenessAt);
  const std::span<const Slot> slots = slots_of(block_).subspan(1);
  if (const uint32_t group = row / kGroupRows; std::exchange(words_group_, static_cast<uint8_t>(group)) != group)
    for (size_t i = 0; i < slots.size(); ++i)
      words(slots[i], group * kGroupRows, (group * kGroupRows) + rows_in(group), &words_[i * kGroupRows]);
  for (size_t i = 0; i < slots.size(); ++i) {
    const ValueCoding coding = slots[i].coding;
    const uint64_t word = words_[(i * kGroupRows) + (row % kGroupRows)];
    if (coding.width == sizeof word)
      store_big(bytes + value_offsets_[i], word);
    else
      coding.bytes_of(word, number_).copy(bytes + value_offsets_[i], coding.width);
  }
  return true;
}

// --- columns ---

bool ColumnCursor::is_uniform(const Slot& slot) const {
  return sequences_[slot.state].factor == 0 && sequences_[slot.state].step == 0;
}

uint32_t ColumnCursor::words(const Slot& slot, uint32_t begin, uint32_t end, uint64_t* out) {
  const uint32_t index = begin / kGroupRows, offset = begin % kGroupRows, count = end - begin;
  const uint64_t* const digits = group(slot.digits, index) + offset;
  if (slot.entries != 0) {
    for (uint32_t i = 0; i < count; ++i) out[i] = entry(slot, digits[i]);
  } else {
    const ValueCoding coding = slot.coding;
    const uint64_t* const corrections = group(slot.corrections, index) + offset;
    for (uint32_t i = 0; i < count; ++i) out[i] = coding.predict(digits[i]) + corrections[i];
  }
  if (is_uniform(slot)) return has_value(sequences_[slot.state].base) ? count : 0;
  const uint64_t* const states = group(slot.state, index) + offset;
  uint32_t kept = 0;
  for (uint32_t i = 0; i < count; ++i)
    if (has_value(states[i])) out[kept++] = out[i];
  return kept;
}

std::optional<BytesView> ColumnCursor::value(const Slot& slot, uint32_t row) {
  reads_groups_ = has_read_row_ = true;
  return has_value(at(slot.state, row)) ? std::optional(stored_value(slot, row)) : std::nullopt;
}

}  // namespace ringlet::columns
