// Chooses how keys, times and values are predicted. Where a row has no value, that of the row before is repeated, which costs the fewest bits.
#include "core/storage/columns/block_writer.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/data/keys.h"

namespace ringlet::columns {
namespace {

// A point read decodes every column of its row. Beyond this many, columns prefer codes that have random access.
constexpr size_t kNarrowColumnsMax = 3;
constexpr unsigned kWideSerialPenalty = 3;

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

bool are_zeros(const Words& words) {
  return words[0] == 0 && std::equal(words.begin() + 1, words.end(), words.begin());
}

// A key tail that has zeros where all rows are known to be equal.
Bytes varying_bits(const BlockWriter::Keys& keys, size_t rows) {
  Bytes varying(keys.tail.bytes(), '\xFF');
  for (size_t done = 0; varying.size() >= 8 && done < varying.size(); done += 8) {
    const size_t at = std::min(done, varying.size() - 8);
    const char* const first = keys.first_tail + at;
    uint64_t bits = 0;
    for (size_t row = 1; row < rows; ++row)
      bits |= load_little<uint64_t>(first + row * keys.stride) ^ load_little<uint64_t>(first);
    store_little(&varying[at], bits);
  }
  return varying;
}

// A live write's timestamp follows the row's own time, which may be in milliseconds or microseconds and may descend.
int64_t clock_factor(const Words& field, std::span<const int64_t> timestamps) {
  int64_t best = 0;
  size_t best_bits = SIZE_MAX;
  for (const int64_t factor : {0, 1000, -1000, 1, -1}) {
    const auto time = [&](size_t row) {
      return static_cast<uint64_t>(timestamps[row]) - static_cast<uint64_t>(factor) * field[row];
    };
    size_t bits = 0;
    for (size_t row = 2; row < field.size(); row += 1 + field.size() / 64)
      bits += width_of(fold_sign(time(row) - 2 * time(row - 1) + time(row - 2)));
    if (bits < best_bits) best = factor;
    best_bits = std::min(best_bits, bits);
  }
  return best;
}

}  // namespace

BlockWriter::BlockWriter(const Table& table, const BlockVersion& newest, const Keys& keys,
                         std::span<const int64_t> timestamps, int64_t oldest, int64_t live_until)
    : table_(table), newest_(newest), rows_(timestamps.size()), scratch_(rows_) {
  first_key_.append(keys.head).append(keys.first_tail, keys.tail.bytes()).push_back('\x01');
  bits_.number(rows_);
  bits_.signed_number(static_cast<uint64_t>(oldest));
  bits_.flag(live_until != INT64_MAX);
  if (live_until != INT64_MAX) bits_.signed_number(static_cast<uint64_t>(live_until));
  const Words field = write_key(keys);
  const auto factor = static_cast<uint64_t>(clock_factor(field, timestamps));
  bits_.signed_number(factor);
  for (size_t row = 0; row < timestamps.size(); ++row)
    scratch_[row] = static_cast<uint64_t>(timestamps[row]) - static_cast<uint64_t>(oldest) -
                    (factor == 0 ? 0 : factor * field[row]);
  optional(scratch_);
}

// Returns the differences of the first field; empty if there is none.
Words BlockWriter::write_key(const Keys& keys) {
  BitWriter fields;
  Words first_field;
  size_t count = 0, skipped = keys.head.size() - partition_prefix_bytes(keys.head) - 1;
  const char* at = keys.first_tail;
  const size_t rows = rows_, stride = keys.stride;
  const Bytes varying = varying_bits(keys, rows);
  for (const size_t width : keys.tail.widths()) {
    const uint64_t first = load_field(at, width);
    const bool may_vary = load_field(varying.data() + (at - keys.first_tail), width) != 0;
    if (may_vary && width == 8)
      for (size_t row = 0; row < rows; ++row) scratch_[row] = load_big<uint64_t>(at + row * stride) - first;
    else if (may_vary)
      for (size_t row = 0; row < rows; ++row) scratch_[row] = load_field(at + row * stride, width) - first;
    at += width;
    if (!may_vary || are_zeros(scratch_)) {
      skipped += width;
      continue;
    }
    fields.number(std::exchange(skipped, 0));
    fields.bits(width - 1, 3);
    encode_sequence(scratch_, 0, fields);
    if (count++ == 0) first_field = scratch_;
  }
  bits_.number(count);
  bits_.append(fields);
  return first_field;
}

void BlockWriter::write_optional(const Words& words, BitWriter& out) const {
  const bool is_stored = !are_zeros(words);
  out.flag(is_stored);
  if (is_stored) encode_sequence(words, serial_penalty_, out);
}

void BlockWriter::constant(uint64_t word) {
  bits_.flag(word != 0);
  if (word != 0) encode_sequence({&word, 1}, 0, bits_);
}

void BlockWriter::begin_slots(size_t columns) {
  bits_.number(columns_ = columns);
  if (columns > kNarrowColumnsMax) serial_penalty_ = kWideSerialPenalty;
}

TypeKind BlockWriter::type_of(ColumnId column) const {
  const Column* const found = table_.find(column);
  return found == nullptr ? TypeKind::blob : found->type->kind;
}

void BlockWriter::begin_column(ColumnId column, const ValueCoding& coding) {
  bits_.number(column.raw - std::exchange(next_column_, column.raw + 1));
  bits_.bits(static_cast<unsigned>(coding.kind) | unsigned{coding.width} << 2 | unsigned{coding.exponent} << 7, 12);
}

void BlockWriter::values(ColumnId column, Absent absent, std::span<const BytesView> values) {
  Words words;
  const ValueCoding coding = choose_coding(type_of(column), values, words);
  begin_column(column, coding);
  if (coding.kind == ValueKind::bytes) return write_strings(absent, values);
  write_numbers(absent, coding, words);
}

void BlockWriter::values(ColumnId column, Absent absent, uint8_t width, Words& words) {
  const TypeKind type = type_of(column);
  if (type == TypeKind::decimal) {  // these merely happen to have one length
    std::vector<BytesView> decimals;
    for (uint64_t& word : words) {
      char* const bytes = reinterpret_cast<char*>(&word);
      store_big(bytes, word);
      decimals.emplace_back(bytes + 8 - width, width);
    }
    return values(column, absent, decimals);
  }
  const ValueCoding coding = choose_fixed_coding(type, width, words);
  begin_column(column, coding);
  write_numbers(absent, coding, words);
}

// Spreads the words of the rows that have a value over all rows.
const Words& BlockWriter::spread(Absent absent, const Words& words) {
  if (words.size() == rows_) return scratch_ = words;
  for (size_t row = 0, used = 0; row < rows_; ++row)
    scratch_[row] = words[std::max<size_t>(used += 1u - absent[row], 1) - 1];
  return scratch_;
}

void BlockWriter::write_numbers(Absent absent, const ValueCoding& coding, const Words& words) {
  BitWriter plain, indexed;
  plain.number(0);
  write_words(coding, spread(absent, words), plain);
  write_summary(coding);
  const bool has_dictionary =
      plain.size() > rows_ && !has_dense_digits() && write_dictionary(absent, coding, words, indexed);
  bits_.append(has_dictionary && indexed.size() < plain.size() ? indexed : plain);
}

void BlockWriter::write_words(const ValueCoding& coding, const Words& words, BitWriter& out) {
  digits_.resize(words.size());
  corrections_.resize(words.size());
  split_words(coding, words, digits_.data(), corrections_.data());
  write_optional(digits_, out);
  write_optional(corrections_, out);
}

// Of the last words.
void BlockWriter::write_summary(const ValueCoding& coding) {
  if (newest_.number == 1) return;
  const auto [least, greatest] = bounds_of({reinterpret_cast<const int64_t*>(digits_.data()), digits_.size()});
  const bool has_summary = coding.kind != ValueKind::decimal && are_zeros(corrections_) &&
                           least >= -kSummaryDigitsMax && greatest <= kSummaryDigitsMax;
  summaries_.flag(has_summary);
  if (!has_summary) return;
  uint64_t above = 0;
  for (const uint64_t digits : digits_) above += digits - static_cast<uint64_t>(least);
  summaries_.signed_number(static_cast<uint64_t>(least));
  summaries_.number(static_cast<uint64_t>(greatest - least));
  summaries_.number(above);
}

// Whether the last words are mostly distinct, or use most of the digits in their range, as a drifting reading does. A dictionary would
// then save nothing.
bool BlockWriter::has_dense_digits() const {
  int64_t least = INT64_MAX, greatest = INT64_MIN;
  std::array<uint8_t, 512> is_used{};
  for (const uint64_t digits : digits_) {
    least = std::min(least, static_cast<int64_t>(digits));
    greatest = std::max(greatest, static_cast<int64_t>(digits));
    is_used[static_cast<size_t>(digits % is_used.size())] = 1;
  }
  const uint64_t range = static_cast<uint64_t>(greatest) - static_cast<uint64_t>(least);
  uint16_t used = 0;
  for (const uint8_t each : is_used) used += each;
  if (used > rows_ / 2) return true;
  return range < is_used.size() && used > range - range / 4 && are_zeros(corrections_);
}

bool BlockWriter::write_dictionary(Absent absent, const ValueCoding& coding, const Words& words, BitWriter& out) {
  Distinct distinct(words);
  if (!distinct.are_few()) return false;
  Words entries, indexes;
  distinct.sort([&coding](uint64_t word) { return digits_of(coding, word, 0) ^ uint64_t { 1 } << 63; }, entries,
                indexes);
  out.number(entries.size());
  write_words(coding, entries, out);
  write_optional(spread(absent, indexes), out);
  return true;
}

// Entries are numbered in the order of their first use, so the indexes of distinct strings form a line.
void BlockWriter::write_strings(Absent absent, std::span<const BytesView> values) {
  std::map<BytesView, uint64_t> index_of;
  Words lengths, indexes;
  for (const BytesView value : values) {
    const auto [entry, is_new] = index_of.try_emplace(value, lengths.size());
    indexes.push_back(entry->second);
    if (!is_new) continue;
    lengths.push_back(value.size());
    strings_ += value;
    has_long_value_ |= value.size() > kFirstVersion.value_bytes_max;
  }
  summaries_.flag(false);
  bits_.number(lengths.size());
  encode_sequence(lengths, 0, bits_);
  write_optional(spread(absent, indexes), bits_);
}

// Summaries are left out of a block that they would enlarge by more than a twentieth, because such a block is quickly decoded.
void BlockWriter::finish(Bytes& out) {
  constexpr size_t kBitsPerSummaryBit = 20;
  const bool has_summaries = summaries_.size() > columns_ && kBitsPerSummaryBit * summaries_.size() <= bits_.size();
  const bool is_second =
      newest_.number > 1 && (has_summaries || has_long_value_ || strings_.size() >= kPackedStringBytesMin ||
                             columns_ > kFirstVersion.columns_max || columns_ * rows_ > kFirstVersion.cells_max);
  if (is_second && has_summaries) bits_.append(summaries_);
  for (size_t i = 0; is_second && !has_summaries && i < columns_; ++i) bits_.flag(false);
  frame_block(is_second ? 2 : 1, first_key_, strings_, out);
  bits_.finish(out);
}

}  // namespace ringlet::columns
