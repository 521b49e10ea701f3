// A column block: consecutive rows of one partition, stored column by column. Versions 1 and 2. Frozen: part of the sstable format.
//
// The block describes itself, so decoding needs no schema. It gives back the keys and rows (core/data/row.h) that were encoded, byte for
// byte. The cache holds it compressed, and a reader decodes only the groups of 64 rows that it needs.
//
// Block           sized bytes: the first row's key | sized bytes: the dictionaries' strings | bits (bit_stream.h, sequence.h)
// Bits
//   number        rows, 1 to kBlockRowsMax
//   signed number the oldest write timestamp
//   1 bit         set: a signed number follows, the second from which something in the block is expired or deleted
//   number        key fields. Keys equal the first one outside these big-endian integers. For each, in ascending order:
//                 number bytes since the field before, 3 bits width - 1, sequence of its difference from the first key
//   signed number clock factor f
//   optional      sequences of the row: time, TTL, skew and boot. An optional sequence is 1 bit, then if set a sequence, else all zeros.
//                 The row's timestamp T is the oldest one + time + f * the first key field's difference
//   number        columns
//   slots         one for the row's liveness, then one for each column
// Slot
//   optional      sequences: state (CellState), timestamp - T, TTL - the row's TTL, and local time - (T / 10^6 + the TTL + skew).
//                 The local time is the expiry, or when a tombstone was made; a tombstone's TTL counts as 0
//   for a column  number ID - the least ID that is possible; its ValueCoding as 2 bits kind, 5 bits width and 5 bits exponent;
//                 number of dictionary entries. Then
//     0 entries   optional sequences of the rows' digits and corrections (value_coding.h)
//     else        optional sequences of the entries' digits and corrections, or for `bytes` a sequence of their lengths; then an
//                 optional sequence of the rows' indexes
// What a sequence holds for a row that does not use it is arbitrary.
//
// Version 2 has wider limits, and is written only if it adds something
// Block           u8 0 | sized bytes: the key | vint: the size of the strings if they are compressed, else 0 | sized bytes: the strings, or
//                 their LZ4 | bits as above, and then 1 bit for each column. If it is set, the column's summary follows
// Summary         signed number: the least digits; number: the greatest - the least; number: the sum of each row's digits - the least.
//                 It needs a column of integers or floating-point numbers without corrections. A row without a value counts as another row
#pragma once

#include "core/base/types.h"
#include "core/storage/columns/sequence.h"
#include "core/storage/columns/value_coding.h"

namespace ringlet::columns {

inline constexpr uint32_t kBlockRowsMax = 2048, kKeyFieldsMax = 12, kKeyBytesMax = 1024;
inline constexpr size_t kBlockBytesMax = 120u << 10;  // and likewise its strings before compression
inline constexpr size_t kPackedStringBytesMin = 256;
inline constexpr int64_t kSummaryDigitsMax = int64_t{1} << 50;

struct BlockVersion {
  uint8_t number;
  uint32_t columns_max, cells_max, value_bytes_max;
  uint32_t row_bytes_max, rows_bytes_max;  // of what an encoder takes: one row, and all together
};
inline constexpr BlockVersion kFirstVersion{1, 64, 16384, 255, 2u << 10, 60u << 10};
inline constexpr BlockVersion kSecondVersion{2, 1024, 65536, 16u << 10, 24u << 10, 512u << 10};
inline bool is_of_second_version(BytesView stored) { return stored.starts_with('\0'); }

struct [[gnu::packed, gnu::may_alias]] DigitSummary {
  int64_t least = 0, greatest = 0, sum = 0;
};

enum class CellState : uint8_t { live = 0, absent = 1, expiring = 2, tombstone = 3 };

constexpr uint64_t seconds_of(uint64_t timestamp) {
  return static_cast<uint64_t>(static_cast<int64_t>(timestamp) / 1'000'000);
}

// --- the prepared form, in memory only: Head, slots, sequences, groups, dictionaries and summaries, key, strings, bits, padding ---

constexpr uint64_t string_word(uint64_t offset, uint64_t bytes) {
  return offset << 16 | bytes;
}  // from Head::strings_at
constexpr size_t offset_of_string(uint64_t word) { return static_cast<size_t>(word >> 16); }
constexpr size_t bytes_of_string(uint64_t word) { return word & 0xFFFF; }

using SequenceId = uint16_t;  // index among a block's sequences; 0 is all zeros

struct [[gnu::packed, gnu::may_alias]] KeyField {
  uint16_t offset = 0;
  uint8_t width = 0;
};

struct [[gnu::packed, gnu::may_alias]] Slot {
  uint32_t column = 0;
  SequenceId state = 0, timestamp = 0, ttl = 0, local = 0;
  SequenceId digits = 0, corrections = 0;  // with a dictionary, `digits` are its indexes
  uint16_t entries = 0;
  uint32_t dictionary_at = 0;  // u64 words; for `bytes`, those of string_word()
  uint32_t summary_end = 0;    // among the dictionaries; 0: the column has no summary
  ValueCoding coding;
};

struct [[gnu::packed, gnu::may_alias]] Head {
  uint32_t no_restarts = 0;  // a prepared block of rows begins with a number that is never 0
  uint16_t rows = 0, slots = 0, sequences = 0, key_bytes = 0, prefix_bytes = 0;
  uint8_t version = 1;
  uint16_t fields = 0;  // field i is sequence 1 + i
  SequenceId time = 0, ttl = 0, skew = 0, boot = 0;
  int64_t oldest = 0, live_until = 0;
  uint64_t time_base = 0, clock_factor = 0;  // T = time_base + time + clock_factor * the first key field
  uint32_t sequences_at = 0, groups_at = 0, dictionaries_at = 0, key_at = 0, strings_at = 0, bits_at = 0;
  KeyField field[kKeyFieldsMax];
};

// Checks a stored block and replaces `out` with its prepared form. Returns false if it is corrupt.
bool prepare_block(BytesView stored, Bytes& out);
void stored_form(BytesView prepared, Bytes& out);  // replaces `out` with the block that was prepared
void frame_block(uint8_t version, BytesView first_key, BytesView strings,
                 Bytes& out);  // replaces `out` with what precedes a block's bits

inline bool is_column_block(BytesView prepared) {
  return prepared.size() >= sizeof(Head) && ByteReader(prepared).little<uint32_t>() == 0;
}
inline const Head& head_of(BytesView prepared) { return *reinterpret_cast<const Head*>(prepared.data()); }
inline std::span<const Slot> slots_of(BytesView prepared) {
  return {reinterpret_cast<const Slot*>(prepared.data() + sizeof(Head)), head_of(prepared).slots};
}

const Slot* find_slot(BytesView prepared, ColumnId column);         // null: no row has a cell of it
inline bool is_in_all_rows(BytesView prepared, const Slot& slot) {  // each has a value, which may have expired
  const auto& state =
      reinterpret_cast<const ParsedSequence*>(prepared.data() + head_of(prepared).sequences_at)[slot.state];
  return state.factor == 0 && state.step == 0 &&
         (state.base == static_cast<uint64_t>(CellState::live) ||
          state.base == static_cast<uint64_t>(CellState::expiring));
}
inline const DigitSummary* summary_of(BytesView prepared, const Slot& slot) {
  if (slot.summary_end == 0) return nullptr;
  return reinterpret_cast<const DigitSummary*>(prepared.data() + head_of(prepared).dictionaries_at + slot.summary_end) -
         1;
}

inline uint64_t load_field(const char* at, size_t width) {
  if (width == 8) return load_big<uint64_t>(at);
  if (width == 4) return load_big<uint32_t>(at);
  if (width == 1) return static_cast<uint8_t>(*at);
  uint64_t value = 0;
  for (size_t i = 0; i < width; ++i) value = value << 8 | static_cast<uint8_t>(at[i]);
  return value;
}

inline void store_field(char* at, size_t width, uint64_t value) {
  if (width == 8) return store_big(at, value);
  for (size_t byte = width; byte > 0; --byte, value >>= 8) at[byte - 1] = static_cast<char>(value);
}

}  // namespace ringlet::columns
