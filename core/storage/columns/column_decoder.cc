// Decodes one sequence after another, and of each only the groups that hold the wanted rows.
#include "core/storage/columns/column_decoder.h"

#include <algorithm>
#include <array>

#include "core/storage/columns/column_block.h"

namespace ringlet::columns {
namespace {

class BlockDecoder {
 public:
  BlockDecoder(BytesView block, uint32_t begin, uint32_t end, RowColumns& out)
      : block_(block), head_(head_of(block)), begin_(begin), rows_(end - begin), out_(out) {}

  bool has_true_summaries() {
    for (const Slot& slot : slots_of(block_)) {
      const DigitSummary* const stored = summary_of(block_, slot);
      if (stored == nullptr) continue;
      const ValueCoding coding = slot.coding;
      out_.columns.resize(1);
      read_values(slot, out_.columns.front());
      DigitSummary found{INT64_MAX, INT64_MIN, 0};
      for (const uint64_t word : out_.columns.front().words) {
        const auto digits = static_cast<int64_t>(digits_of(coding, word, 0));
        if (digits < stored->least || digits > stored->greatest ||
            coding.predict(static_cast<uint64_t>(digits)) != word)
          return false;
        found = {std::min(int64_t{found.least}, digits), std::max(int64_t{found.greatest}, digits), found.sum + digits};
      }
      is_good_ &= found.least == stored->least && found.greatest == stored->greatest && found.sum == stored->sum;
    }
    return is_good_;
  }

  bool decode() {
    if (has_long_strings()) return false;
    const std::span<const Slot> slots = slots_of(block_);
    const auto follows_row = [](const Slot& slot) { return (slot.timestamp | slot.ttl | slot.local) == 0; };
    if (!std::ranges::all_of(slots, follows_row)) return false;
    const uint64_t state = constant(slots[0].state);
    const bool expires = state == static_cast<uint64_t>(CellState::expiring);
    out_.ttl = expires ? static_cast<uint32_t>(constant(head_.ttl)) : 0;
    out_.boot = expires ? static_cast<uint32_t>(constant(head_.boot)) : 0;
    if (!is_good_ || (out_.ttl == 0 && state != static_cast<uint64_t>(CellState::live))) return false;
    read_keys_and_timestamps();
    read_expiries();
    out_.strings = block_.substr(head_.strings_at, head_.bits_at - head_.strings_at);
    out_.columns.resize(slots.size() - 1);
    for (size_t i = 1; i < slots.size(); ++i) {
      read_states(slots[i], state, out_.columns[i - 1].absent);
      read_values(slots[i], out_.columns[i - 1]);
    }
    return is_good_;
  }

 private:
  const ParsedSequence& sequence(SequenceId id) const {
    return reinterpret_cast<const ParsedSequence*>(block_.data() + head_.sequences_at)[id];
  }
  bool has_long_strings() const {
    for (const Slot& slot : slots_of(block_)) {
      const char* const entries = block_.data() + head_.dictionaries_at + slot.dictionary_at;
      for (size_t i = 0; head_.version > 1 && slot.coding.kind == ValueKind::bytes && i < slot.entries; ++i)
        if (bytes_of_string(load_little<uint64_t>(entries + 8 * i)) > kFirstVersion.value_bytes_max) return true;
    }
    return false;
  }
  bool is_constant(SequenceId id) const { return sequence(id).factor == 0 && sequence(id).step == 0; }
  uint64_t constant(SequenceId id) {
    is_good_ &= is_constant(id);
    return sequence(id).base;
  }

  // Valid until the next call.
  [[gnu::noinline]] std::span<const uint64_t> read(SequenceId id) {
    const SequenceReader reader{block_.data() + head_.bits_at,
                                reinterpret_cast<const ParsedGroup*>(block_.data() + head_.groups_at)};
    for (uint32_t first = begin_ - begin_ % kGroupRows; first < begin_ + rows_; first += kGroupRows) {
      if (reader.read_group(sequence(id), first / kGroupRows, std::min(head_.rows - first, kGroupRows),
                            &values_[first]))
        continue;
      is_good_ = false;
      values_.fill(0);
    }
    return {&values_[begin_], rows_};
  }

  void read_keys_and_timestamps() {
    const size_t skipped = head_.prefix_bytes + 1u, stride = head_.key_bytes - skipped - 1, bytes = stride * rows_;
    out_.position_bytes = stride;
    out_.positions = block_.substr(head_.key_at + skipped, stride);
    while (out_.positions.size() < bytes) out_.positions.append(out_.positions, 0, bytes - out_.positions.size());
    out_.timestamps.resize(rows_);
    const uint64_t base = head_.time_base, factor = head_.clock_factor;
    std::ranges::transform(read(head_.time), out_.timestamps.begin(),
                           [base](uint64_t time) { return static_cast<int64_t>(base + time); });
    for (SequenceId i = 0; i < head_.fields; ++i) {
      const std::span<const uint64_t> values = read(1 + i);
      const KeyField field = head_.field[i];
      char* const first = out_.positions.data() + (field.offset - skipped);
      for (size_t row = 0; row < values.size(); ++row) store_field(first + row * stride, field.width, values[row]);
      if (i != 0 || factor == 0) continue;
      for (size_t row = 0; row < values.size(); ++row)
        out_.timestamps[row] = static_cast<int64_t>(static_cast<uint64_t>(out_.timestamps[row]) + factor * values[row]);
    }
    is_good_ &= std::ranges::find(out_.timestamps, kNoTimestamp.raw) == out_.timestamps.end();
  }

  void read_expiries() {
    out_.expiries.resize(out_.ttl == 0 ? 0 : rows_);
    if (out_.ttl == 0) return;
    const std::span<const uint64_t> skews = read(head_.skew);
    for (size_t row = 0; row < rows_; ++row) {
      out_.expiries[row] =
          static_cast<int64_t>(seconds_of(static_cast<uint64_t>(out_.timestamps[row])) + out_.ttl + skews[row]);
      is_good_ &= out_.expiries[row] != kNoExpiry.raw;
    }
  }

  void read_states(const Slot& slot, uint64_t present, std::vector<uint8_t>& absent) {
    absent.clear();
    if (is_constant(slot.state) && sequence(slot.state).base == present) return;
    for (const uint64_t state : read(slot.state)) {
      is_good_ &= state == present || state == static_cast<uint64_t>(CellState::absent);
      absent.push_back(state == present ? 0 : 1);
    }
  }

  void read_values(const Slot& slot, RowColumns::Column& column) {
    const ValueCoding coding = slot.coding;
    column.id = ColumnId{slot.column};
    column.width = coding.kind == ValueKind::bytes || coding.kind == ValueKind::decimal ? 0 : coding.width;
    std::vector<uint64_t>& words = column.words;
    words.resize(rows_);
    const std::span<const uint64_t> digits = read(slot.digits);
    if (slot.entries == 0) {
      std::ranges::transform(digits, words.begin(), [coding](uint64_t each) { return coding.predict(each); });
      if (slot.corrections != 0) std::ranges::transform(words, read(slot.corrections), words.begin(), std::plus{});
    } else if (std::ranges::max(digits) < slot.entries) {
      const char* const entries = block_.data() + head_.dictionaries_at + slot.dictionary_at;
      std::ranges::transform(digits, words.begin(),
                             [entries](uint64_t index) { return load_little<uint64_t>(entries + 8 * index); });
    } else {
      is_good_ = false;
    }
    for (size_t row = 0; coding.kind == ValueKind::bytes && row < rows_; ++row)
      words[row] = uint64_t{offset_of_string(words[row])} << 8 | bytes_of_string(words[row]);
    if (coding.kind != ValueKind::decimal) return;
    char buffer[kNumberBytesMax];
    for (uint64_t& word : words) word = out_.add_string(coding.bytes_of(word, buffer));
  }

  const BytesView block_;
  const Head& head_;
  const uint32_t begin_, rows_;
  RowColumns& out_;
  bool is_good_ = true;
  std::array<uint64_t, kBlockRowsMax> values_;
};

}  // namespace

bool has_true_summaries(BytesView prepared, RowColumns& scratch) {
  return head_of(prepared).version == 1 ||
         BlockDecoder(prepared, 0, head_of(prepared).rows, scratch).has_true_summaries();
}

bool decode_columns(BytesView prepared, uint32_t begin, uint32_t end, RowColumns& out) {
  return BlockDecoder(prepared, begin, end, out).decode();
}

}  // namespace ringlet::columns
