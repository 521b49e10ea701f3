// Prepares a stored column block for reading: parses and checks every header, and decodes the dictionaries. Residuals are checked when
// they are decoded.
#include "core/storage/columns/column_block.h"

#include <lz4.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/data/keys.h"

namespace ringlet::columns {
namespace {

template <class T>
void append_struct(const T& value, Bytes& out) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

class Parser {
 public:
  Parser(const BlockVersion& version, BytesView key, BytesView strings, BytesView bits)
      : version_(version),
        key_(key),
        strings_(strings),
        bits_(padded(bits)),
        in_(bits_.data(), 0, static_cast<uint32_t>(8 * bits.size())) {
    head_.version = version.number;
    sequences_.reserve(8 * sizeof(ParsedSequence));
    add_sequence({});
  }

  bool parse() {
    head_.rows = static_cast<uint16_t>(in_.number_up_to(kBlockRowsMax));
    head_.oldest = static_cast<int64_t>(in_.signed_number());
    head_.live_until = in_.flag() ? static_cast<int64_t>(in_.signed_number()) : INT64_MAX;
    if (head_.rows == 0 || !parse_key()) return false;
    groups_.reserve(4 * sizeof(ParsedGroup) * groups_of(head_.rows));
    head_.clock_factor = in_.signed_number();
    head_.time_base = static_cast<uint64_t>(head_.oldest) - head_.clock_factor * first_field_;
    head_.time = optional_sequence();
    head_.ttl = optional_sequence();
    head_.skew = optional_sequence();
    head_.boot = optional_sequence();
    const uint32_t columns = in_.number_up_to(version_.columns_max);
    if (columns * head_.rows > version_.cells_max) return false;
    head_.slots = static_cast<uint16_t>(1 + columns);
    slots_.reserve(head_.slots * sizeof(Slot));
    for (uint32_t i = 0; i <= columns; ++i)
      if (!parse_slot(i != 0)) return false;
    for (uint32_t i = 1; version_.number > 1 && i <= columns; ++i)
      if (in_.flag() && !parse_summary(reinterpret_cast<Slot*>(slots_.data())[i])) return false;
    const bool is_all_read =
        (in_.position() + 7) / 8 == bits_.size() - kBitPaddingBytes && strings_used_ == strings_.size();
    return !in_.bad() && is_all_read;
  }

  void write(Bytes& out) {
    auto size = static_cast<uint32_t>(sizeof head_ + slots_.size());
    const auto place = [&size](BytesView part) {
      return std::exchange(size, size + static_cast<uint32_t>(part.size()));
    };
    head_.sequences_at = place(sequences_);
    head_.groups_at = place(groups_);
    head_.dictionaries_at = place(dictionaries_);
    head_.key_at = place(key_);
    head_.strings_at = place(strings_);
    head_.bits_at = place(bits_);
    out.clear();
    out.reserve(size);
    append_struct(head_, out);
    for (const BytesView part :
         std::initializer_list<BytesView>{slots_, sequences_, groups_, dictionaries_, key_, strings_, bits_})
      out += part;
  }

 private:
  static Bytes padded(BytesView bits) {
    Bytes copy;
    copy.reserve(bits.size() + kBitPaddingBytes);
    copy.append(bits).append(kBitPaddingBytes, '\0');
    return copy;
  }

  SequenceId add_sequence(const ParsedSequence& sequence) {
    append_struct(sequence, sequences_);
    return head_.sequences++;
  }

  SequenceId optional_sequence() { return in_.flag() ? add_sequence(parse_sequence(in_, head_.rows, groups_)) : 0; }

  // Fields lie between the tag and the kind, so every key is a row's key of the same partition.
  bool parse_key() {
    const size_t prefix = partition_prefix_bytes(key_);
    if (prefix == 0 || key_.size() < prefix + 2 || key_.size() > kKeyBytesMax) return false;
    if (static_cast<KeyTag>(key_[prefix]) != KeyTag::rows || key_.back() != '\x01') return false;
    head_.key_bytes = static_cast<uint16_t>(key_.size());
    head_.prefix_bytes = static_cast<uint16_t>(prefix);
    head_.fields = static_cast<uint16_t>(in_.number_up_to(kKeyFieldsMax));
    size_t end = prefix + 1;
    for (size_t i = 0; i < head_.fields; ++i) {
      const size_t offset = end + in_.number_up_to(kKeyBytesMax), width = in_.bits(3) + 1;
      end = offset + width;
      if (end >= key_.size()) return false;
      head_.field[i] = {static_cast<uint16_t>(offset), static_cast<uint8_t>(width)};
      const uint64_t first = load_field(key_.data() + offset, width);
      if (i == 0) first_field_ = first;
      ParsedSequence sequence = parse_sequence(in_, head_.rows, groups_);
      sequence.base += first;
      add_sequence(sequence);
    }
    return true;
  }

  bool parse_slot(bool is_column) {
    Slot slot;
    slot.state = optional_sequence();
    slot.timestamp = optional_sequence();
    slot.ttl = optional_sequence();
    slot.local = optional_sequence();
    if (is_column && !parse_values(slot)) return false;
    append_struct(slot, slots_);
    return !in_.bad();
  }

  bool parse_values(Slot& slot) {
    const uint64_t column = next_column_ + in_.number_up_to(UINT32_MAX);
    next_column_ = column + 1;
    slot.column = static_cast<uint32_t>(column);
    const uint64_t bits = in_.bits(12);
    const ValueCoding coding{static_cast<ValueKind>(bits & 3), static_cast<uint8_t>(bits >> 2 & 31),
                             static_cast<uint8_t>(bits >> 7)};
    slot.coding = coding;
    slot.entries = static_cast<uint16_t>(in_.number_up_to(head_.rows));
    slot.dictionary_at = static_cast<uint32_t>(dictionaries_.size());
    if (column > UINT32_MAX || !coding.is_valid()) return false;
    if (coding.kind == ValueKind::bytes && (slot.entries == 0 || !parse_strings(slot.entries))) return false;
    if (coding.kind != ValueKind::bytes && slot.entries != 0 && !parse_words(coding, slot.entries)) return false;
    slot.digits = optional_sequence();
    if (slot.entries == 0) slot.corrections = optional_sequence();
    return true;
  }

  bool parse_summary(Slot& slot) {
    const auto least = static_cast<int64_t>(in_.signed_number());
    const uint64_t spread = in_.number(), above = in_.number();
    const ValueKind kind = slot.coding.kind;
    if ((kind != ValueKind::integer && kind != ValueKind::floating) || least < -kSummaryDigitsMax ||
        least > kSummaryDigitsMax || spread > 2 * uint64_t{kSummaryDigitsMax} || above > spread * head_.rows)
      return false;
    append_struct(
        DigitSummary{least, least + static_cast<int64_t>(spread), least * head_.rows + static_cast<int64_t>(above)},
        dictionaries_);
    slot.summary_end = static_cast<uint32_t>(dictionaries_.size());
    return true;
  }

  // Decodes a whole sequence, and replaces each entry of the newest dictionary by update(entry, value).
  template <class Update>
  bool update_entries(uint32_t entries, bool is_stored, Update update) {
    const size_t groups_before = groups_.size();
    const ParsedSequence sequence = is_stored ? parse_sequence(in_, entries, groups_) : ParsedSequence{};
    if (in_.bad()) return false;
    const SequenceReader reader{bits_.data(), reinterpret_cast<const ParsedGroup*>(groups_.data())};
    char* entry = dictionaries_.data() + dictionaries_.size() - size_t{8} * entries;
    std::array<uint64_t, kGroupRows> values;
    for (uint32_t group = 0; group < groups_of(entries); ++group) {
      const uint32_t count = std::min(entries - group * kGroupRows, kGroupRows);
      if (!reader.read_group(sequence, group, count, values.data())) return false;
      for (uint32_t i = 0; i < count; ++i, entry += 8)
        store_little(entry, update(load_little<uint64_t>(entry), values[i]));
    }
    groups_.resize(groups_before);
    return true;
  }

  bool parse_words(const ValueCoding& coding, uint32_t entries) {
    dictionaries_.append(size_t{8} * entries, '\0');
    if (!update_entries(entries, in_.flag(), [coding](uint64_t, uint64_t digits) { return coding.predict(digits); }))
      return false;
    return !in_.flag() ||
           update_entries(entries, true, [](uint64_t word, uint64_t correction) { return word + correction; });
  }

  bool parse_strings(uint32_t entries) {
    dictionaries_.append(size_t{8} * entries, '\0');
    bool fits = true;
    const auto place = [&](uint64_t, uint64_t length) {
      fits = fits && length <= version_.value_bytes_max && length <= strings_.size() - strings_used_;
      return fits ? string_word(std::exchange(strings_used_, strings_used_ + length), length) : 0;
    };
    return update_entries(entries, true, place) && fits;
  }

  const BlockVersion& version_;
  const BytesView key_, strings_;
  const Bytes bits_;
  BitReader in_;
  Head head_;
  Bytes slots_, sequences_, groups_, dictionaries_;
  uint64_t first_field_ = 0, next_column_ = 0, strings_used_ = 0;
};

}  // namespace

bool prepare_block(BytesView stored, Bytes& out) {
  ByteReader in(stored);
  const bool is_second = is_of_second_version(stored);
  if (is_second) in.u8();
  const BytesView key = in.sized_bytes();
  const uint64_t unpacked_bytes = is_second ? in.unsigned_vint() : 0;
  BytesView strings = in.sized_bytes();
  if (in.bad() || stored.size() > kBlockBytesMax || unpacked_bytes > kBlockBytesMax) return false;
  Bytes unpacked(static_cast<size_t>(unpacked_bytes), '\0');
  if (const auto size = static_cast<int>(unpacked_bytes); size != 0) {
    if (LZ4_decompress_safe(strings.data(), unpacked.data(), static_cast<int>(strings.size()), size) != size)
      return false;
    strings = unpacked;
  }
  Parser parser(is_second ? kSecondVersion : kFirstVersion, key, strings, in.rest());
  if (!parser.parse()) return false;
  parser.write(out);
  return true;
}

const Slot* find_slot(BytesView prepared, ColumnId column) {
  const std::span<const Slot> slots = slots_of(prepared).subspan(1);
  const auto found =
      std::ranges::partition_point(slots, [column](const Slot& slot) { return slot.column < column.raw; });
  return found != slots.end() && found->column == column.raw ? &*found : nullptr;
}

// Strings are compressed if that saves an eighth.
void frame_block(uint8_t version, BytesView first_key, BytesView strings, Bytes& out) {
  out.assign(version > 1 ? 1 : 0, '\0');
  ByteWriter writer(out);
  writer.sized_bytes(first_key);
  Bytes packed;
  if (version > 1 && strings.size() >= kPackedStringBytesMin && strings.size() <= kBlockBytesMax) {
    packed.resize(strings.size() - strings.size() / 8);
    packed.resize(static_cast<size_t>(LZ4_compress_default(
        strings.data(), packed.data(), static_cast<int>(strings.size()), static_cast<int>(packed.size()))));
  }
  if (version > 1) writer.unsigned_vint(packed.empty() ? 0 : strings.size());
  writer.sized_bytes(packed.empty() ? strings : packed);
}

void stored_form(BytesView prepared, Bytes& out) {
  const Head& head = head_of(prepared);
  frame_block(head.version, prepared.substr(head.key_at, head.key_bytes),
              prepared.substr(head.strings_at, head.bits_at - head.strings_at), out);
  out += prepared.substr(head.bits_at, prepared.size() - head.bits_at - kBitPaddingBytes);
}

}  // namespace ringlet::columns
