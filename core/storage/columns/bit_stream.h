// Bits in bytes, lowest bit first, and the two variable-length codes that column blocks use. Frozen: part of the sstable format.
//
//   rice(k)   z zero bits, a one bit, then e + k bits, where e = max(z - 3, 0). The value is those bits plus (q << k), where q is z
//             if z < 3, and else 2 + 2^e. It is a Rice code for small values and grows like an Exp-Golomb code for outliers.
//   number    the value's bit width as rice(2), then the bits below its highest one
//
// A reader never leaves its buffer. Past the end it is bad() and returns zeros.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

#include "core/base/bytes.h"

namespace ringlet::columns {

inline constexpr size_t kBitPaddingBytes = 16;  // readable bytes that a reader needs after its last bit
inline constexpr unsigned kPeekBits = 56;       // one load has at least this many valid bits

constexpr uint64_t low_bits(unsigned count) { return (uint64_t{1} << count) - 1; }  // count < 64
constexpr unsigned width_of(uint64_t value) { return static_cast<unsigned>(std::bit_width(value)); }
constexpr uint64_t fold_sign(uint64_t value) { return (value << 1) ^ (0 - (value >> 63)); }  // zigzag
constexpr uint64_t unfold_sign(uint64_t value) { return (value >> 1) ^ (0 - (value & 1)); }

constexpr unsigned rice_extra_bits(uint64_t quotient) { return quotient < 4 ? 0 : width_of(quotient - 2) - 1; }
constexpr unsigned rice_bits(uint64_t value, unsigned k) {
  const uint64_t quotient = value >> k;
  return static_cast<unsigned>(std::min<uint64_t>(quotient, 3)) + 2 * rice_extra_bits(quotient) + 1 + k;
}
constexpr unsigned number_bits(uint64_t value) { return rice_bits(width_of(value), 2) + width_of(value >> 1); }

class BitWriter {
 public:
  void bits(uint64_t value, unsigned count) {  // value < 2^count, count <= 64
    word_ |= value << used_;
    used_ += count;
    if (used_ < 64) return;
    ByteWriter(bytes_).little(word_);
    used_ -= 64;
    word_ = used_ == 0 ? 0 : value >> (count - used_);
  }
  void flag(bool value) { bits(value ? 1 : 0, 1); }
  void rice(uint64_t value, unsigned k);
  void number(uint64_t value);
  void signed_number(uint64_t value) { number(fold_sign(value)); }
  void append(const BitWriter& other);
  size_t size() const { return 8 * bytes_.size() + used_; }  // in bits
  void finish(Bytes& out) const;                             // appends the bits, padded with zeros to a byte

 private:
  Bytes bytes_;
  uint64_t word_ = 0;
  unsigned used_ = 0;
};

class BitReader {
 public:
  // Reads the bits [at, end) of `bytes`, which has kBitPaddingBytes more.
  BitReader(const char* bytes, uint32_t at, uint32_t end) : bytes_(bytes), at_(at), end_(end) {}

  uint64_t bits(unsigned count) {  // count <= 64
    if (count > kPeekBits) [[unlikely]]
      return long_bits(count);
    const uint64_t value = peek() & low_bits(count);
    at_ += count;
    return value;
  }
  bool flag() { return bits(1) != 0; }
  [[gnu::always_inline]] uint64_t rice(unsigned k) {  // k < 64
    const uint64_t word = peek();
    const auto zeros = static_cast<unsigned>(std::countr_zero(word | uint64_t{1} << kPeekBits));
    const unsigned plain = std::min(zeros, 3u), extra = zeros - plain, length = zeros + 1 + extra + k;
    if (length > kPeekBits) [[unlikely]] {
      BitReader copy = *this;  // keeps this reader in registers
      const uint64_t value = copy.long_rice(k);
      at_ = copy.at_;
      return value;
    }
    at_ += length;
    return ((plain + low_bits(extra)) << k) + (word >> (zeros + 1) & low_bits(extra + k));
  }
  void rice_run(unsigned k, uint32_t count, uint64_t* out);  // that many calls of rice()
  uint64_t number() {
    const uint64_t width = rice(2);
    if (width <= 1) return width;
    if (width > 64) return fail();
    return uint64_t{1} << (width - 1) | bits(static_cast<unsigned>(width - 1));
  }
  uint64_t signed_number() { return unfold_sign(number()); }
  uint32_t number_up_to(uint32_t most) {
    const uint64_t value = number();
    return static_cast<uint32_t>(value <= most ? value : fail());
  }
  void skip(uint64_t count) { at_ = count > end_ ? end_ + 1 : at_ + static_cast<uint32_t>(count); }
  uint64_t fail() {
    at_ = end_ + 1;
    return 0;
  }
  uint32_t position() const { return at_; }
  bool at_end() const { return at_ >= end_; }
  bool bad() const { return at_ > end_; }

 private:
  uint64_t peek() const {
    if (at_ > end_) [[unlikely]]
      return 0;
    return load_little<uint64_t>(bytes_ + at_ / 8) >> (at_ % 8);
  }
  uint64_t long_bits(unsigned count) {
    const uint64_t low = peek() & low_bits(32);
    at_ += 32;
    const uint64_t high = peek() & low_bits(count - 32);
    at_ += count - 32;
    return high << 32 | low;
  }
  uint64_t long_rice(unsigned k);

  const char* bytes_;
  uint32_t at_, end_;
};

}  // namespace ringlet::columns
