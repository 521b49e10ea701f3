// In any order, a sum of n products of floats is off by at most about n * 2^-24 times the sum of their magnitudes (Higham, Accuracy and
// Stability of Numerical Algorithms, 3.1), which is at most the product of the vectors' lengths. The margin here is four times that, and
// so also covers the rounding of the exact function. Each product that underflows loses less than the smallest normal float.
#include "core/cql/expr/similarity_bound.h"

#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>

#include "core/base/bytes.h"
#include "core/cql/expr/nearness.h"

namespace ringlet::cql {
namespace {

using Sums = SimilarityBound::Sums;

constexpr size_t kFloatLanes = 8;
using FloatLanes [[gnu::vector_size(32)]] = float;
using FloatBits [[gnu::vector_size(32)]] = uint32_t;

float float_at(const char* vector, size_t i) {
  return std::bit_cast<float>(load_big<uint32_t>(vector + (i * sizeof(float))));
}

template <bool kDistance, class Number>
[[gnu::always_inline]] inline void add_terms(const Number& x, const Number& y, Number& products, Number& squares) {
  if constexpr (kDistance) {
    squares += (x - y) * (x - y);
  } else {
    products += x * y;
    squares += x * x;
  }
}

// The compiler maps the lanes to the instructions of the function into which this is inlined.
template <bool kDistance>
[[gnu::always_inline]] inline Sums add_lanes(const char* vector, const float* to, size_t count) {
  static_assert(std::endian::native == std::endian::little);
  std::array<FloatLanes, 2> products{};  // two chains of additions overlap
  std::array<FloatLanes, 2> squares{};
  size_t i = 0;
  while (i + (2 * kFloatLanes) <= count) {
    for (size_t chain = 0; chain < 2; ++chain, i += kFloatLanes) {
      FloatBits bits{};
      FloatLanes x{};
      FloatLanes y{};
      std::memcpy(&bits, vector + (i * sizeof(float)), sizeof bits);
      bits = bits << 24 | (bits & 0xFF00) << 8 | (bits >> 8 & 0xFF00) | bits >> 24;
      std::memcpy(&x, &bits, sizeof x);
      std::memcpy(&y, to + i, sizeof y);
      add_terms<kDistance>(x, y, products[chain], squares[chain]);
    }
  }
  const FloatLanes p = products[0] + products[1];
  const FloatLanes s = squares[0] + squares[1];
  Sums sums{.products = ((p[0] + p[4]) + (p[2] + p[6])) + ((p[1] + p[5]) + (p[3] + p[7])),
            .squares = ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7]))};
  for (; i < count; ++i) add_terms<kDistance>(float_at(vector, i), to[i], sums.products, sums.squares);
  return sums;
}

template <bool kDistance>
Sums add_with_baseline(const char* vector, const float* to, size_t count) {
  return add_lanes<kDistance>(vector, to, count);
}

#ifdef __x86_64__
template <bool kDistance>
[[gnu::target("avx2")]] Sums add_with_avx2(const char* vector, const float* to, size_t count) {
  return add_lanes<kDistance>(vector, to, count);
}
#endif

}  // namespace

SimilarityBound::SimilarityBound(Measure measure, BytesView to, [[maybe_unused]] Instructions instructions)
    : measure_(measure), add_(measure == Measure::euclidean ? add_with_baseline<true> : add_with_baseline<false>) {
#ifdef __x86_64__
  if (instructions == Instructions::best && __builtin_cpu_supports("avx2") != 0)
    add_ = measure == Measure::euclidean ? add_with_avx2<true> : add_with_avx2<false>;
#endif
  for (ByteReader in(to); in.left() >= sizeof(float);) {
    const auto element = static_cast<double>(to_.emplace_back(std::bit_cast<float>(in.big<uint32_t>())));
    length_ += element * element;
  }
  length_ = std::sqrt(length_);
}

double SimilarityBound::of(BytesView vector) const {
  constexpr double kUnknown = std::numeric_limits<double>::infinity();
  constexpr size_t kElementsMax = 1u << 18;  // the margin is then still small
  constexpr double kLengthLeast = 1e-10;     // for cosines: underflow then changes far less than the margin
  if (vector.size() != to_.size() * sizeof(float) || to_.size() > kElementsMax) return kUnknown;
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the count is that of its floats
  const Sums sums = add_(vector.data(), to_.data(), to_.size());
  if (!std::isfinite(sums.products) || !std::isfinite(sums.squares)) return kUnknown;
  const auto products = static_cast<double>(sums.products);
  const auto squares = static_cast<double>(sums.squares);
  const auto terms = static_cast<double>(to_.size() + 8);
  const double margin = terms * 0x1p-22;
  const double underflow = terms * 0x1p-124;
  if (measure_ == Measure::euclidean) return 1 / (1 + ((squares * (1 - margin)) - underflow));
  const double length = std::sqrt(squares + underflow);
  if (measure_ == Measure::dot_product)
    return (1 + (products + (margin * length * (length_ + underflow)) + (underflow * (1 + length)))) / 2;
  if (length < kLengthLeast || length_ < kLengthLeast) return kUnknown;
  return (1 + ((products / (length * length_)) + margin)) / 2;
}

}  // namespace ringlet::cql
