// The vector loops of this machine agree with the plain ones, and those with arithmetic.
#include "core/base/word_loops.h"

#include <doctest/doctest.h>

#include <array>
#include <bit>
#include <cmath>
#include <random>
#include <string>
#include <vector>

namespace ringlet {
namespace {

std::vector<uint64_t> drawn_words(std::mt19937_64& random, size_t count) {
  constexpr uint64_t kSign = uint64_t{1} << 63, kInfinity = 0x7FF0000000000000;
  constexpr std::array<uint64_t, 8> kEdges{0,          1,         kSign,         kSign - 1,
                                           UINT64_MAX, kInfinity, kInfinity + 1, kInfinity | kSign};
  std::vector<uint64_t> words(count);
  for (uint64_t& word : words) word = random() % 3 == 0 ? kEdges.at(random() % kEdges.size()) : random();
  return words;
}

TEST_CASE("word loops: a 64-bit ARM machine runs the vector loops") {
#ifdef __aarch64__
  CHECK_EQ(std::string(word_loops().name), "NEON");
#elif defined(__x86_64__)
  CHECK_EQ(std::string(word_loops().name), __builtin_cpu_supports("avx2") != 0 ? "AVX2" : "plain");
#else
  CHECK_EQ(std::string(word_loops().name), "plain");
#endif
}

TEST_CASE("word loops: doubles rank as CQL sorts them") {
  uint64_t before = 0;
  for (const double number : {-HUGE_VAL, -1.5, -0.0, 0.0, 5e-324, 2.0, HUGE_VAL, -double{NAN}}) {
    const uint64_t rank = rank_of_word(WordOrder::doubles, std::bit_cast<uint64_t>(number));
    CHECK_LT(before, rank);
    before = rank;
  }
}

TEST_CASE("word loops: numbers of every width are unpacked from every bit") {
  std::mt19937_64 random(1);  // NOLINT(cert-msc32-c, cert-msc51-cpp): the test must repeat
  for (unsigned width = 1; width <= kUnpackBitsMax; ++width)
    for (uint32_t at = 0; at < 8; ++at) {
      std::vector<uint64_t> expected(at % 2 == 0 ? kLoopWordsMax : 1 + (random() % kLoopWordsMax));
      std::vector<char> bytes(((at + (width * (expected.size() - 1))) / 8) + 8);  // no more than the loops may read
      for (char& byte : bytes) byte = static_cast<char>(random());
      for (size_t bit = 0; bit < width * expected.size(); ++bit) {
        const uint64_t byte = static_cast<uint8_t>(bytes[(at + bit) / 8]);
        expected[bit / width] |= ((byte >> ((at + bit) % 8)) & 1) << (bit % width);
      }
      for (const WordLoops* loops : {&plain_word_loops(), &word_loops()}) {
        std::vector<uint64_t> found(expected.size());
        loops->unpack(bytes.data(), at, width, found);
        CHECK_MESSAGE(found == expected, loops->name << ", width " << width << ", bit " << at);
      }
    }
}

TEST_CASE("word loops: comparisons, extremes and sums agree to the bit") {
  std::mt19937_64 random(2);  // NOLINT(cert-msc32-c, cert-msc51-cpp): the test must repeat
  const WordLoops &plain = plain_word_loops(), &fast = word_loops();
  for (size_t round = 0; round < 20 * kLoopWordsMax; ++round) {
    const std::vector<uint64_t> words = drawn_words(random, 1 + (round % kLoopWordsMax));
    const SplitSum sum = fast.sum_integers(words);
    CHECK(sum == plain.sum_integers(words));
    uint64_t wrapped = 0;
    for (const uint64_t word : words) wrapped += word;
    CHECK_EQ((static_cast<uint64_t>(sum.high) << 32) + static_cast<uint64_t>(sum.low), wrapped);
    for (const WordOrder order : {WordOrder::integers, WordOrder::doubles}) {
      const RankRange range{rank_of_word(order, words[random() % words.size()]),
                            rank_of_word(order, words[random() % words.size()])};
      CHECK_EQ(fast.find_within(order, range, words), plain.find_within(order, range, words));
      CHECK(fast.extremes(order, words) == plain.extremes(order, words));
      CHECK_EQ(std::popcount(fast.find_within(order, fast.extremes(order, words), words)), words.size());
    }
  }
}

}  // namespace
}  // namespace ringlet
