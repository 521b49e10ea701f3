// The numbers that series hold. Pure.
#pragma once

#include <bit>
#include <cstdint>

#include "core/series/windows.h"

namespace ringlet::series {

// integer: bigint, int, smallint, tinyint, counter and timestamp. real: double and float. bytes: any other type, as CQL serializes it.
enum class Kind : uint8_t { integer = 0, real = 1, bytes = 2 };

// An int64_t or the bits of a double. The field's Kind says which.
using Word = uint64_t;
inline Word word_of(int64_t integer) { return static_cast<Word>(integer); }
inline Word word_of(double real) { return std::bit_cast<Word>(real); }
inline int64_t integer_of(Word word) { return static_cast<int64_t>(word); }
inline double real_of(Kind kind, Word word) {
  return kind == Kind::real ? std::bit_cast<double>(word) : static_cast<double>(integer_of(word));
}

struct Sample {
  Time time = 0;
  Word value = 0;
};

}  // namespace ringlet::series
