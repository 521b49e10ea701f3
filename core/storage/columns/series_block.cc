// One walk finds the fields for both directions: an Extractor moves them out of the block, and a Restorer moves them back.
#include "core/storage/columns/series_block.h"

#include <lz4.h>

#include <array>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/storage/columns/bit_stream.h"
#include "core/storage/columns/value_coding.h"

namespace ringlet::columns {
namespace {

constexpr unsigned kRecentBits = 6, kExponentBits = 3;
constexpr uint8_t kNotMoved = 7;
constexpr uint64_t kEmptyTimestamp = uint64_t{0xFE} << 56;

// Calls visit() with each byte from '0' to '9'. It may read the token that precedes the key.
template <class Visit>
void for_each_digit(char* key, size_t bytes, Visit visit) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  for (size_t done = 0; done < bytes; done += 8) {
    const size_t missing = 8 - std::min<size_t>(bytes - done, 8);
    const uint64_t word = (load_little<uint64_t>(key + done - missing) >> (8 * missing)) ^ ('0' * kOnes);
    for (uint64_t digits = ~(word | ((word & 0x7F * kOnes) + (0x80 - 10) * kOnes)) & 0x80 * kOnes; digits != 0;
         digits &= digits - 1)
      visit(key[done + static_cast<size_t>(std::countr_zero(digits)) / 8]);
  }
}

struct ColumnHistory {
  uint64_t offset = 0, digits = 0;
  ValueCoding coding{ValueKind::floating, 8};
};

struct History {
  static size_t hash_of(uint64_t vint) { return static_cast<size_t>(vint * 0x9E3779B97F4A7C15u >> (64 - kRecentBits)); }
  uint64_t stored_token() {
    BytesView plain = key;
    if (key.contains('\0')) {
      unescaped.clear();
      for (size_t at = 0; at < key.size(); at += key[at] == '\0' ? 2 : 1) unescaped.push_back(key[at]);
      plain = unescaped;
    }
    return static_cast<uint64_t>(token_of(plain).raw) ^ (uint64_t{1} << 63);
  }

  BytesView key;  // the partition key, escaped
  Bytes unescaped;
  uint64_t last = 0;  // timestamp, without its first byte
  std::array<uint64_t, 1u << kRecentBits> recent{};
  std::array<ColumnHistory, 16> columns{};
};

struct Extractor : History {
  bool flag(bool value) {
    out.flag(value);
    return value;
  }
  // Digits move as long as the keys are mostly alike without them.
  void partition(char* at, size_t key_bytes) {
    key = original.substr(static_cast<size_t>(at - copy) + 8, key_bytes);
    if (flag(patience > 0)) {
      for_each_digit(at + 8, key_bytes, [this](char& digit) { out.bits(std::exchange(digit, '0') & 15, 4); });
      const uint64_t shape = uint64_t{1} << hash64({at + 8, key_bytes}) % 64;
      patience += (shapes & shape) != 0 ? 1 : -1;
      shapes |= shape;
    }
    if (flag(load_big<uint64_t>(at) == stored_token())) store_big(at, uint64_t{0});
  }
  void timestamp(char* at) {
    const uint64_t vint = load_big<uint64_t>(at) - kEmptyTimestamp;
    store_big(at, kEmptyTimestamp);
    if (flag(vint == last)) return;
    if (flag(vint == recent[hash_of(vint)]))
      out.bits(hash_of(vint), kRecentBits);
    else
      out.signed_number(vint - last);
    last = recent[hash_of(vint)] = vint;
  }
  bool tag(ColumnHistory& column, char* at, size_t bytes) {
    const BytesView value(at, bytes);
    auto offset = static_cast<size_t>(column.offset);
    if (offset > key.size() || !key.substr(offset).starts_with(value)) offset = key.find(value);
    if (!flag(offset != BytesView::npos)) return false;
    out.signed_number(offset - column.offset);
    column.offset = offset;
    std::memset(at, 0, bytes);
    return true;
  }
  void number(ColumnHistory& column, char* at) {
    const auto word = load_big<uint64_t>(at);
    uint64_t digits = 0;
    const auto is_exact = [&](uint8_t exponent) {
      const ValueCoding coding{ValueKind::floating, 8, exponent};
      digits = digits_of(coding, word, 0);
      return coding.predict(digits) == word;
    };
    if (!flag(is_exact(column.coding.exponent))) {
      uint8_t exponent = is_exact(kNotMoved - 1) ? 0 : kNotMoved;
      while (exponent != kNotMoved && !is_exact(exponent)) ++exponent;
      out.bits(exponent, kExponentBits);
      if (exponent == kNotMoved) return;
      column.coding.exponent = exponent;
    }
    out.signed_number(digits - column.digits);
    column.digits = digits;
    store_big(at, uint64_t{0});
  }

  BytesView original;
  const char* copy;
  BitWriter out;
  uint64_t shapes = 0;  // a bit for the hash of each key without its digits
  int patience = 6;
};

struct Restorer : History {
  void partition(char* at, size_t key_bytes) {
    key = {at + 8, key_bytes};
    if (in.flag())
      for_each_digit(at + 8, key_bytes, [this](char& digit) { digit = static_cast<char>('0' + in.bits(4)); });
    if (in.flag()) store_big(at, stored_token());
  }
  void timestamp(char* at) {
    if (!in.flag()) {
      last = in.flag() ? recent[static_cast<size_t>(in.bits(kRecentBits))] : last + in.signed_number();
      recent[hash_of(last)] = last;
    }
    store_big(at, last + kEmptyTimestamp);
  }
  bool tag(ColumnHistory& column, char* at, size_t bytes) {
    if (!in.flag()) return false;
    column.offset += in.signed_number();
    if (column.offset > key.size() || key.copy(at, bytes, static_cast<size_t>(column.offset)) != bytes) in.fail();
    return true;
  }
  void number(ColumnHistory& column, char* at) {
    if (!in.flag()) {
      const auto exponent = static_cast<uint8_t>(in.bits(kExponentBits));
      if (exponent == kNotMoved) return;
      column.coding.exponent = exponent;
    }
    column.digits += in.signed_number();
    store_big(at, column.coding.predict(column.digits));
  }

  BitReader in;
};

template <class Mover>
void move_fields_of_row(char* row, size_t bytes, Mover& mover) {
  constexpr uint8_t kLiveness = 1, kExpires = 2, kSharesTimestamp = 8, kValue = 16;
  ByteReader in({row, bytes});
  const auto take = [&](size_t count) { return row + (in.bytes(count).data() - row); };
  const auto move_times = [&](bool has_timestamp, bool expires) __attribute__((always_inline)) {
    if (has_timestamp && in.left() >= 8 && *in.position() == '\xFE')
      mover.timestamp(take(8));
    else if (has_timestamp)
      in.unsigned_vint();
    for (int i = 0; expires && i < 3; ++i) in.unsigned_vint();
  };
  const uint8_t flags = in.u8();
  if (flags > (kLiveness | kExpires)) return;
  move_times((flags & kLiveness) != 0, (flags & kExpires) != 0);
  while (!in.done()) {
    ColumnHistory& column = mover.columns[static_cast<size_t>(in.unsigned_vint() % mover.columns.size())];
    const uint8_t header = in.u8();
    if ((header & ~(kExpires | kSharesTimestamp | kValue)) != 0) return;
    move_times((header & kSharesTimestamp) == 0, (header & kExpires) != 0);
    if ((header & kValue) == 0) continue;
    const uint64_t size = in.unsigned_vint();
    if (size > in.left()) return;
    char* const value = take(static_cast<size_t>(size));
    if (flags == 0 && mover.tag(column, value, static_cast<size_t>(size))) continue;
    if (size == 8) mover.number(column, value);
  }
}

template <class Mover>
void move_fields(std::span<char> block, Mover& mover) {
  for (ByteReader in({block.data(), block.size()}); in.left() > 3;) {
    const uint64_t shared = in.unsigned_vint(), key_bytes = in.unsigned_vint(), row_bytes = in.unsigned_vint();
    if (key_bytes > in.left() || row_bytes > in.left() - key_bytes) return;
    char* const at = block.data() + (block.size() - in.left());
    const BytesView key = in.bytes(static_cast<size_t>(key_bytes)), row = in.bytes(static_cast<size_t>(row_bytes));
    if (const size_t prefix_bytes = shared == 0 ? partition_prefix_bytes(key) : 0; prefix_bytes != 0)
      mover.partition(at, prefix_bytes - 8 - kEscapedEnd.size());
    move_fields_of_row(at + key.size(), row.size(), mover);
  }
}

}  // namespace

bool pack_series_block(BytesView block, Bytes& out) {
  if (block.size() > kSeriesBlockBytesMax) return false;
  Bytes rest(block);
  Extractor extractor{{}, block, rest.data()};
  move_fields(rest, extractor);
  ByteWriter(out).unsigned_vint((extractor.out.size() + 7) / 8);
  extractor.out.finish(out);
  const size_t start = out.size();
  const int size = static_cast<int>(rest.size()), room = LZ4_compressBound(size);
  resize_for_overwrite(out, start + static_cast<size_t>(room));
  out.resize(start + static_cast<size_t>(LZ4_compress_default(rest.data(), out.data() + start, size, room)));
  return out.size() - start >= kBitPaddingBytes;
}

bool unpack_series_block(BytesView packed, std::span<char> block) {
  ByteReader in(packed);
  const BytesView bits = in.sized_bytes();
  if (in.left() < kBitPaddingBytes || block.size() > kSeriesBlockBytesMax || packed.size() > 4 * kSeriesBlockBytesMax)
    return false;
  const auto size = static_cast<int>(block.size());
  if (LZ4_decompress_safe(in.position(), block.data(), static_cast<int>(in.left()), size) != size) return false;
  Restorer restorer{{}, {bits.data(), 0, static_cast<uint32_t>(8 * bits.size())}};
  move_fields(block, restorer);
  return !restorer.in.bad() && (restorer.in.position() + 7) / 8 == bits.size();
}

}  // namespace ringlet::columns
