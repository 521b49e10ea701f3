// Selects in linear time instead of sorting.
#include "core/series/ranks.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "core/base/must.h"
#include "core/data/value_order.h"

namespace ringlet::series {

Word select_rank(Kind kind, std::span<Word> values, size_t index) {
  const auto wanted = values.begin() + static_cast<ptrdiff_t>(index);
  if (kind == Kind::real)
    std::ranges::nth_element(values, wanted, {}, [](Word word) { return ordered_double_bits(word); });
  else
    std::ranges::nth_element(values, wanted, {}, [](Word word) { return integer_of(word); });
  return *wanted;
}

std::optional<uint64_t> percentile_index(uint64_t count, double percent) {
  const double rank = std::floor(static_cast<double>(count) * percent / 100 + 0.5);
  if (std::isnan(rank) || rank < 1 || rank > static_cast<double>(count)) return std::nullopt;
  return static_cast<uint64_t>(rank) - 1;
}

std::optional<Word> percentile(Kind kind, std::span<Word> values, double percent) {
  const auto index = percentile_index(values.size(), percent);
  if (!index) return std::nullopt;
  return select_rank(kind, values, static_cast<size_t>(*index));
}

double median(Kind kind, std::span<Word> values) {
  MUST(!values.empty());
  const size_t half = values.size() / 2;
  const double upper = real_of(kind, select_rank(kind, values, half));
  if (values.size() % 2 == 1) return upper;
  return std::midpoint(real_of(kind, select_rank(kind, values.first(half), half - 1)), upper);
}

}  // namespace ringlet::series
