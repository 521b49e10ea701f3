// How a column's values become integers and back. Frozen: part of the sstable format.
//
// A number is first a word of 64 bits. The word is predicted from `digits`, and the wrapping difference is stored as its correction, so every
// word comes back exactly: NaNs, negative zero and values with more digits merely have a correction that is not 0.
//
//   kind       word                                  prediction
//   integer    the `width` bytes, sign-extended      digits
//   floating   the 4 or 8 bytes of IEEE 754          digits / 10^exponent: one division of doubles, then rounded to a float if width is 4
//   decimal    unscaled * 32 + scale                 digits at scale `exponent`, without trailing zeros down to scale `width`
//   bytes      none: the values are in a dictionary
//
// IEEE 754 defines the conversions and the division to the bit, and no result is subnormal, so all processors agree.
#pragma once

#include <bit>
#include <cfloat>
#include <limits>
#include <span>
#include <vector>

#include "core/base/bytes.h"
#include "core/data/type.h"

namespace ringlet::columns {

static_assert(std::numeric_limits<double>::is_iec559 && FLT_EVAL_METHOD == 0);

inline constexpr unsigned kExponentMax = 18, kDecimalScaleBits = 5;
inline constexpr size_t kNumberBytesMax = 12;  // a decimal's scale and 8 bytes
inline constexpr double kPowersOfTen[kExponentMax + 1] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8, 1e9,
                                                          1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18};

enum class ValueKind : uint8_t { integer = 0, floating = 1, decimal = 2, bytes = 3 };

struct ValueCoding {
  bool is_valid() const;
  uint64_t predict(uint64_t digits) const {
    if (kind == ValueKind::integer) return digits;
    if (kind == ValueKind::decimal) return predict_decimal(digits);
    const double value = static_cast<double>(static_cast<int64_t>(digits)) / kPowersOfTen[exponent];
    return width == 8 ? std::bit_cast<uint64_t>(value) : std::bit_cast<uint32_t>(static_cast<float>(value));
  }
  uint64_t predict_decimal(uint64_t digits) const;
  // The value's bytes, which are written to `buffer`.
  BytesView bytes_of(uint64_t word, char (&buffer)[kNumberBytesMax]) const {
    if (kind == ValueKind::decimal) return decimal_bytes(word, buffer);
    store_big(buffer, word);
    return {buffer + 8 - width, width};
  }
  static BytesView decimal_bytes(uint64_t word, char (&buffer)[kNumberBytesMax]);

  ValueKind kind = ValueKind::bytes;
  uint8_t width = 0, exponent = 0;
};

// Chooses the coding of a column's values, and returns their words unless its kind is `bytes`. The type only guides the choice.
ValueCoding choose_coding(TypeKind type, std::span<const BytesView> values, std::vector<uint64_t>& words);
// The same for values other than decimals that are the last `width` bytes of `words`. It sets the other bytes as the coding needs them.
ValueCoding choose_fixed_coding(TypeKind type, uint8_t width, std::span<uint64_t> words);
// The digits that predict the word best; `fallback` if it is out of range.
uint64_t digits_of(const ValueCoding& coding, uint64_t word, uint64_t fallback);
// Writes the digits and the correction of each word. One that is out of range gets the digits of the word before.
void split_words(ValueCoding coding, std::span<const uint64_t> words, uint64_t* digits, uint64_t* corrections);

}  // namespace ringlet::columns
