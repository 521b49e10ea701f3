// The words are written straight into the block, after its slots. The smaller parts follow them.
#include "core/storage/memtable/packed_run.h"

#include <algorithm>

#include "core/data/keys.h"

namespace ringlet {
namespace {

// A read of one partition has little memory.
constexpr size_t kPackedRunRowsMin = 8, kPackedRunRowsMax = 512, kPackedRunValueBytesMax = 16u << 10;

BytesView raw_bytes_of(const auto& value) { return {reinterpret_cast<const char*>(&value), sizeof value}; }

}  // namespace

bool PackedRun::take(const Table& table, BytesView prefix, const RunRequest& request, PackedCursor& cursor,
                     RowRun& run) {
  if (prefix.size() + cursor.position().size() + 2 > columns::kKeyBytesMax) return false;
  shape_ = cursor.segment().format->shape;
  const BytesView position_head = short_string(cursor.segment().head);
  RunRequest narrowed = request;
  const auto is_wanted = [&request](const PackedShape::Field& field) {
    return !request.columns || std::ranges::binary_search(*request.columns, field.column);
  };
  size_t value_bytes = 1;
  for (const PackedShape::Field& field : shape_->fields) {
    if (is_wanted(field)) value_bytes += field.width == 0 ? kReadingValueBytesMax : 8;
    for (const HiddenColumn& hidden : request.hidden)
      if (hidden.id == field.column) narrowed.covered = std::max(narrowed.covered, hidden.through);
  }
  if (!cursor.take_records(narrowed, std::clamp(kPackedRunValueBytesMax / value_bytes, kPackedRunRowsMin, rows_max_),
                           records_))
    return false;
  rows_max_ = kPackedRunRowsMax;

  head_ = {.rows = static_cast<uint16_t>(records_.size()),
           .slots = static_cast<uint16_t>(1 + std::ranges::count_if(shape_->fields, is_wanted))};
  head_.bits_at = static_cast<uint32_t>(sizeof head_ + head_.slots * sizeof(columns::Slot));
  block_.resize(head_.bits_at);
  words_.resize(records_.size());
  for (Bytes* part : {&sequences_, &groups_, &dictionaries_, &strings_}) part->clear();
  add_sequence({});
  write_key(prefix, position_head);
  write_clock();
  load(PackedFormat::absent_fields);
  ever_absent_ = 0;
  for (const uint64_t absent : words_) ever_absent_ |= absent;
  for (size_t i = 0, offset = 0; i < shape_->fields.size(); offset += shape_->fields[i++].bytes())
    if (is_wanted(shape_->fields[i])) write_column(table, i, offset);

  const auto place = [this](BytesView part) { return static_cast<uint32_t>(block_.append(part).size() - part.size()); };
  static_assert(sizeof(columns::ParsedSequence) >= columns::kBitPaddingBytes);
  head_.sequences_at = place(sequences_);
  head_.groups_at = place(groups_);
  head_.dictionaries_at = place(dictionaries_);
  head_.key_at = place(key_);
  head_.strings_at = place(strings_);
  std::memcpy(block_.data(), &head_, sizeof head_);
  slots_.copy(block_.data() + sizeof head_, slots_.size());
  run = {block_, 0, head_.rows};
  return true;
}

void PackedRun::load(PackedFormat::Number number) {
  std::ranges::transform(records_, words_.begin(),
                         [number](const PackedRecord& record) { return record.number(number); });
}

columns::SequenceId PackedRun::add_sequence(const columns::ParsedSequence& sequence) {
  sequences_ += raw_bytes_of(sequence);
  return head_.sequences++;
}

columns::SequenceId PackedRun::add_words() {
  static_assert(std::endian::native == std::endian::little);
  const uint64_t step = words_.size() > 1 ? words_[1] - words_[0] : 0;
  if (std::ranges::adjacent_find(words_, [step](uint64_t a, uint64_t b) { return b - a != step; }) == words_.end())
    return add_sequence({.base = words_[0], .step = step});
  const auto first_group = static_cast<uint32_t>(groups_.size() / sizeof(columns::ParsedGroup));
  for (size_t row = 0; row < words_.size(); row += columns::kGroupRows)
    groups_ += raw_bytes_of(columns::ParsedGroup{
        .begin = static_cast<uint32_t>(8 * (block_.size() - head_.bits_at) + 64 * row),
        .bits = static_cast<uint16_t>(64 * std::min<size_t>(words_.size() - row, columns::kGroupRows)),
        .parameter = 64});
  block_.append(reinterpret_cast<const char*>(words_.data()), 8 * words_.size());
  return add_sequence({.factor = 1, .first_group = first_group});
}

void PackedRun::write_key(BytesView prefix, BytesView position_head) {
  PositionBuffer buffer;
  key_.assign(prefix).push_back(static_cast<char>(KeyTag::rows));
  const size_t time_at = key_.size() + position_head.size();
  key_ += write_position(position_head, records_[0].number(PackedFormat::time), records_[0].number(PackedFormat::tail),
                         shape_->tail_bytes, buffer.data());
  key_ += '\x01';
  head_.prefix_bytes = static_cast<uint16_t>(prefix.size());
  head_.key_bytes = static_cast<uint16_t>(key_.size());
  head_.field[head_.fields++] = {static_cast<uint16_t>(time_at), 8};
  load(PackedFormat::time);
  add_words();
  load(PackedFormat::tail);
  if (std::ranges::adjacent_find(words_, std::not_equal_to{}) == words_.end()) return;
  head_.field[head_.fields++] = {static_cast<uint16_t>(time_at + 8), shape_->tail_bytes};
  add_words();
}

void PackedRun::write_clock() {
  load(PackedFormat::timestamp);
  head_.time = add_words();
  int64_t oldest = INT64_MAX, live_until = INT64_MAX;
  for (const uint64_t timestamp : words_) oldest = std::min(oldest, static_cast<int64_t>(timestamp));
  present_state_ = 0;
  if (shape_->ttl != 0) {
    for (size_t row = 0; row < words_.size(); ++row) {
      const uint64_t expiry = records_[row].number(PackedFormat::expiry);
      if (shape_->boot == 0) live_until = std::min(live_until, static_cast<int64_t>(expiry));
      words_[row] = expiry - shape_->ttl - columns::seconds_of(words_[row]);
    }
    head_.skew = add_words();
    head_.ttl = add_sequence({.base = shape_->ttl});
    head_.boot = add_sequence({.base = shape_->boot});
    present_state_ = add_sequence({.base = static_cast<uint64_t>(columns::CellState::expiring)});
  }
  head_.oldest = oldest;
  head_.live_until = live_until;
  slots_ = raw_bytes_of(columns::Slot{.state = present_state_});
}

void PackedRun::write_column(const Table& table, size_t field, size_t offset) {
  using columns::CellState, columns::ValueKind;
  const ColumnId id = shape_->fields[field].column;
  const uint8_t width = shape_->fields[field].width;
  columns::Slot slot{.column = id.raw, .state = present_state_};
  if ((ever_absent_ >> field & 1) != 0) {
    const CellState present = shape_->ttl == 0 ? CellState::live : CellState::expiring;
    for (size_t row = 0; row < words_.size(); ++row)
      words_[row] = static_cast<uint64_t>(records_[row].has(field) ? present : CellState::absent);
    slot.state = add_words();
  }
  if (width == 0) {
    slot.entries = head_.rows;
    slot.dictionary_at = static_cast<uint32_t>(dictionaries_.size());
    slot.digits = add_sequence({.step = 1});
    for (const PackedRecord& record : records_) {
      const BytesView text = record.has(field) ? packed_text(record.values() + offset) : BytesView{};
      dictionaries_ += raw_bytes_of(columns::string_word(strings_.size(), text.size()));
      strings_ += text;
    }
  } else {
    // Any value can be coded as an integer, so a column that is newer than the memtable's schema is only folded more slowly.
    const Column* const column = table.find(id);
    const TypeKind type = column != nullptr ? column->type->kind : TypeKind::blob;
    const bool is_floating = (type == TypeKind::double_ && width == 8) || (type == TypeKind::float_ && width == 4);
    const uint64_t sign = is_floating ? 0 : uint64_t{1} << (8 * width - 1);
    std::ranges::transform(records_, words_.begin(), [=](const PackedRecord& record) {
      return (load_big<uint64_t>(record.values() + offset) >> (64 - 8 * width) ^ sign) - sign;
    });
    slot.coding = {is_floating ? ValueKind::floating : ValueKind::integer, width};
    slot.corrections = add_words();  // digits of 0 predict the word 0
  }
  slots_ += raw_bytes_of(slot);
}

}  // namespace ringlet
