// The writer's codes, and the reader's path for codes that are longer than one load.
#include "core/storage/columns/bit_stream.h"

namespace ringlet::columns {

void BitWriter::rice(uint64_t value, unsigned k) {
  const uint64_t quotient = value >> k;
  const unsigned extra = rice_extra_bits(quotient), plain = static_cast<unsigned>(std::min<uint64_t>(quotient, 3));
  const unsigned zeros = plain + extra;
  const uint64_t rest = value - ((plain + low_bits(extra)) << k);
  if (zeros + 1 + extra + k <= 64) return bits((rest << 1 | 1) << zeros, zeros + 1 + extra + k);
  bits(0, extra);
  bits(uint64_t{1} << plain, plain + 1);
  bits(rest, extra + k);
}

void BitWriter::number(uint64_t value) {
  const unsigned width = width_of(value);
  rice(width, 2);
  if (width > 1) bits(value & low_bits(width - 1), width - 1);
}

void BitWriter::append(const BitWriter& other) {
  for (size_t at = 0; at < other.bytes_.size(); at += 8) bits(load_little<uint64_t>(other.bytes_.data() + at), 64);
  bits(other.word_, other.used_);
}

void BitWriter::finish(Bytes& out) const {
  out += bytes_;
  for (unsigned shift = 0; shift < used_; shift += 8) out.push_back(static_cast<char>(word_ >> shift));
}

// Each code begins where the one before ends, so vectors cannot help. But one load has several codes.
void BitReader::rice_run(unsigned k, uint32_t count, uint64_t* out) {
  for (const uint64_t* const end = out + count; out != end;) {
    uint64_t word = peek();
    unsigned left = kPeekBits;
    do {
      const auto zeros = static_cast<unsigned>(std::countr_zero(word | uint64_t{1} << kPeekBits));
      const unsigned plain = std::min(zeros, 3u), extra = zeros - plain, length = zeros + 1 + extra + k;
      if (length > left) break;
      *out++ = ((plain + low_bits(extra)) << k) + (word >> (zeros + 1) & low_bits(extra + k));
      word >>= length;
      left -= length;
    } while (out != end);
    at_ += kPeekBits - left;
    if (left == kPeekBits) *out++ = long_rice(k);
  }
}

uint64_t BitReader::long_rice(unsigned k) {
  constexpr unsigned kZerosMax = 3 + 63;
  unsigned zeros = 0;
  while (!flag())
    if (++zeros > kZerosMax) return fail();
  const unsigned plain = std::min(zeros, 3u), extra = zeros - plain;
  if (extra + k > 64) return fail();
  return ((plain + low_bits(extra)) << k) + bits(extra + k);
}

}  // namespace ringlet::columns
