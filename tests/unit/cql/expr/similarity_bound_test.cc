// The bound from vector instructions is never below the exact similarity, and is close enough to rule vectors out.
#include "core/cql/expr/similarity_bound.h"

#include <doctest/doctest.h>

#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <random>

#include "core/base/bytes.h"
#include "core/cql/expr/nearness.h"

namespace ringlet::cql {
namespace {

using Instructions = SimilarityBound::Instructions;

// Vectors of one `shape` have nearly the same direction, where rounding matters most.
Bytes scaled_vector(std::mt19937_64& rng, uint64_t shape, size_t count, int exponent) {
  std::mt19937_64 elements(shape);
  Bytes bytes;
  for (size_t i = 0; i < count; ++i) {
    const float element = static_cast<float>(elements() % 2'000'001) - 1e6F + static_cast<float>(rng() % 3);
    ByteWriter(bytes).big(std::bit_cast<uint32_t>(std::ldexp(element, exponent - 20)));
  }
  return bytes;
}

TEST_SUITE("similarity_bound") {
  TEST_CASE("the bound holds for all lengths and magnitudes, and is tight for ordinary ones") {
    std::mt19937_64 rng(1);
    for (int round = 0; round < 3000; ++round) {
      CAPTURE(round);
      const bool is_ordinary = round % 2 == 0;
      const auto exponent = [&] { return is_ordinary ? 0 : static_cast<int>(rng() % 278) - 150; };
      const auto count = static_cast<size_t>(1 + (rng() % (round % 50 == 0 ? 2000 : 70)));
      const Bytes to = scaled_vector(rng, rng() % 2, count, exponent());
      const Bytes vector = scaled_vector(rng, rng() % 2, count, exponent());
      for (const Measure measure : {Measure::cosine, Measure::euclidean, Measure::dot_product}) {
        const auto exact = similarity(measure, vector, to);
        if (!exact) continue;
        for (const Instructions instructions : {Instructions::best, Instructions::baseline}) {
          const double bound = SimilarityBound(measure, to, instructions).of(vector);
          CHECK_FALSE(bound < *exact);
          if (is_ordinary && count < 70) CHECK_LT(bound, *exact + 1e-3);
        }
      }
    }
  }

  TEST_CASE("nothing is known of a vector with another length, or with an element that is not finite") {
    std::mt19937_64 rng(1);
    const Bytes to = scaled_vector(rng, 1, 20, 0);
    for (const Measure measure : {Measure::cosine, Measure::euclidean, Measure::dot_product}) {
      const SimilarityBound bound(measure, to);
      CHECK(std::isinf(bound.of(to.substr(4))));
      CHECK(std::isinf(bound.of(Bytes("\x7F\xC0\0\0", 4) + to.substr(4))));
      CHECK(std::isinf(bound.of(to.substr(4) + Bytes("\xFF\x80\0\0", 4))));
    }
  }
}

}  // namespace
}  // namespace ringlet::cql
