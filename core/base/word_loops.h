// The inner loops of scans, over at most 64 words. There is a plain version of each, and one with vector instructions where the machine
// has them: AVX2, which is chosen at run time, or NEON. Pure.
//
// Always holds: all versions give the same bits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace ringlet {

inline constexpr size_t kLoopWordsMax = 64;
inline constexpr unsigned kUnpackBitsMax = 56;

// How words compare. Doubles are in CQL's order: -0 is below 0, and every NaN is the same value above all others.
enum class WordOrder : uint8_t { integers, doubles };

// Ranks compare as unsigned numbers.
constexpr uint64_t rank_of_word(WordOrder order, uint64_t word) {
  constexpr uint64_t kSign = uint64_t{1} << 63, kInfinity = 0x7FF0000000000000, kNan = 0x7FF8000000000000;
  if (order == WordOrder::integers) return word ^ kSign;
  if ((word & ~kSign) > kInfinity) return kNan | kSign;
  return (word & kSign) != 0 ? ~word : word | kSign;
}

struct RankRange {  // both included
  uint64_t low = 0, high = UINT64_MAX;
  friend bool operator==(const RankRange&, const RankRange&) = default;
};

struct SplitSum {  // `high` * 2^32 + `low`, which cannot overflow
  int64_t high = 0, low = 0;
  friend bool operator==(const SplitSum&, const SplitSum&) = default;
};

struct WordLoops {
  using Words = std::span<const uint64_t>;

  const char* name;
  // Reads numbers of `width` bits, lowest bit first, from bit `at` on. REQUIRES: 8 bytes can be read from the last one's first byte on.
  void (*unpack)(const char* bytes, uint32_t at, unsigned width, std::span<uint64_t> out);
  uint64_t (*find_within)(WordOrder order, RankRange range, Words words);  // bit i: word i is within
  RankRange (*extremes)(WordOrder order, Words words);                     // REQUIRES: there are words
  SplitSum (*sum_integers)(Words words);
};

const WordLoops& plain_word_loops();
const WordLoops& word_loops();  // the fastest that this machine can run

}  // namespace ringlet
