// The vector loops are written once, for four lanes. That is one register of AVX2 and two of NEON. They leave the last words to the
// plain loops. The baseline of x86-64 can neither compare nor shift 64-bit lanes singly, and 32-bit ARM may lack NEON.
#include "core/base/word_loops.h"

#include <algorithm>
#include <cstring>

#include "core/base/bytes.h"

namespace ringlet {
namespace {

using Words = WordLoops::Words;

void unpack_plainly(const char* bytes, uint32_t at, unsigned width, std::span<uint64_t> out) {
  const uint64_t mask = (uint64_t{1} << width) - 1;
  for (uint64_t& word : out) {
    word = (load_little<uint64_t>(bytes + (at / 8)) >> (at % 8)) & mask;
    at += width;
  }
}

uint64_t find_plainly(WordOrder order, RankRange range, Words words) {
  uint64_t found = 0;
  for (size_t i = 0; i < words.size(); ++i) {
    const uint64_t rank = rank_of_word(order, words[i]);
    found |= uint64_t{range.low <= rank && rank <= range.high} << i;
  }
  return found;
}

RankRange plain_extremes(WordOrder order, Words words) {
  RankRange range{UINT64_MAX, 0};
  for (const uint64_t word : words) {
    const uint64_t rank = rank_of_word(order, word);
    range = {std::min(range.low, rank), std::max(range.high, rank)};
  }
  return range;
}

SplitSum sum_plainly(Words words) {
  SplitSum sum;
  for (const uint64_t word : words) {
    sum.high += static_cast<int64_t>(word) >> 32;
    sum.low += static_cast<int64_t>(word & UINT32_MAX);
  }
  return sum;
}

constexpr WordLoops kPlainLoops{"plain", unpack_plainly, find_plainly, plain_extremes, sum_plainly};

#if defined(__x86_64__) || defined(__aarch64__)

#ifdef __x86_64__
#define RINGLET_WORD_VECTORS [[gnu::target("avx2")]]
constexpr const char* kVectorLoopsName = "AVX2";
bool has_word_vectors() { return __builtin_cpu_supports("avx2") != 0; }
#else
#define RINGLET_WORD_VECTORS
constexpr const char* kVectorLoopsName = "NEON";
bool has_word_vectors() { return true; }
#endif

constexpr size_t kWordLanes = 4;
constexpr uint64_t kWordSign = uint64_t{1} << 63;
using WordLanes [[gnu::vector_size(32)]] = uint64_t;
using SignedLanes [[gnu::vector_size(32)]] = int64_t;

// Ranks with the highest bit flipped, because AVX2 compares only signed numbers.
RINGLET_WORD_VECTORS SignedLanes load_ranks(WordOrder order, const uint64_t* words) {
  constexpr int64_t kInfinity = 0x7FF0000000000000, kNan = 0x7FF8000000000000;
  SignedLanes lanes;
  std::memcpy(&lanes, words, sizeof lanes);
  if (order == WordOrder::integers) return lanes;
  const SignedLanes magnitude = lanes & INT64_MAX, ranks = lanes < 0 ? ~magnitude : magnitude;
  return magnitude > kInfinity ? SignedLanes{kNan, kNan, kNan, kNan} : ranks;
}

RINGLET_WORD_VECTORS void unpack_lanes(const char* bytes, uint32_t at, unsigned width, std::span<uint64_t> out) {
  const uint64_t step = width, mask = (uint64_t{1} << width) - 1;
  const WordLanes steps{0, step, 2 * step, 3 * step};
  const auto word_at = [bytes](uint64_t bit) { return load_little<uint64_t>(bytes + (bit / 8)); };
  for (; out.size() >= kWordLanes; out = out.subspan(kWordLanes), at += kWordLanes * width) {
    WordLanes lanes;
    if (kWordLanes * width <= kUnpackBitsMax) {  // one load has all four
      lanes = (WordLanes{} + (word_at(at) >> (at % 8))) >> steps;
    } else {
      const WordLanes loaded{word_at(at), word_at(at + step), word_at(at + (2 * step)), word_at(at + (3 * step))};
      lanes = loaded >> ((steps + uint64_t{at}) & 7);
    }
    lanes &= mask;
    std::memcpy(out.data(), &lanes, sizeof lanes);
  }
  unpack_plainly(bytes, at, width, out);
}

RINGLET_WORD_VECTORS uint64_t find_in_lanes(WordOrder order, RankRange range, Words words) {
  const auto low = static_cast<int64_t>(range.low ^ kWordSign), high = static_cast<int64_t>(range.high ^ kWordSign);
  WordLanes found{}, bits{1, 2, 4, 8};
  size_t done = 0;
  for (; done + kWordLanes <= words.size(); done += kWordLanes, bits <<= kWordLanes) {
    const SignedLanes ranks = load_ranks(order, &words[done]);
    found |= bits & ~__builtin_convertvector((ranks < low) | (ranks > high), WordLanes);
  }
  const uint64_t rest = done == words.size() ? 0 : find_plainly(order, range, words.subspan(done)) << done;
  return __builtin_reduce_or(found) | rest;
}

RINGLET_WORD_VECTORS RankRange extremes_of_lanes(WordOrder order, Words words) {
  SignedLanes low = SignedLanes{} + INT64_MAX, high = SignedLanes{} + INT64_MIN;
  for (; words.size() >= kWordLanes; words = words.subspan(kWordLanes)) {
    const SignedLanes ranks = load_ranks(order, words.data());
    low = __builtin_elementwise_min(low, ranks);
    high = __builtin_elementwise_max(high, ranks);
  }
  const RankRange rest = plain_extremes(order, words);
  return {std::min(rest.low, static_cast<uint64_t>(__builtin_reduce_min(low)) ^ kWordSign),
          std::max(rest.high, static_cast<uint64_t>(__builtin_reduce_max(high)) ^ kWordSign)};
}

// AVX2 has no arithmetic shift of 64 bits, so the high halves are summed with a bias.
RINGLET_WORD_VECTORS SplitSum sum_lanes(Words words) {
  WordLanes high{}, low{};
  int64_t bias = 0;
  for (; words.size() >= kWordLanes; words = words.subspan(kWordLanes), bias += int64_t{kWordLanes} << 31) {
    WordLanes lanes;
    std::memcpy(&lanes, words.data(), sizeof lanes);
    high += (lanes ^ kWordSign) >> 32;
    low += lanes & uint64_t{UINT32_MAX};
  }
  const SplitSum rest = sum_plainly(words);
  return {rest.high + static_cast<int64_t>(__builtin_reduce_add(high)) - bias,
          rest.low + static_cast<int64_t>(__builtin_reduce_add(low))};
}

#undef RINGLET_WORD_VECTORS

const WordLoops& choose_word_loops() {
  static constexpr WordLoops kVectorLoops{kVectorLoopsName, unpack_lanes, find_in_lanes, extremes_of_lanes, sum_lanes};
  return has_word_vectors() ? kVectorLoops : kPlainLoops;
}

#else

const WordLoops& choose_word_loops() { return kPlainLoops; }

#endif

}  // namespace

const WordLoops& plain_word_loops() { return kPlainLoops; }

const WordLoops& word_loops() {
  static const WordLoops& chosen = choose_word_loops();
  return chosen;
}

}  // namespace ringlet
