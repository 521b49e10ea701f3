// Selects in linear time instead of sorting.
#include "core/series/ranks.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "core/base/must.h"
#include "core/data/value_order.h"

namespace ringlet::series {
namespace {

Word select_rank(Kind kind, std::span<Word> values, size_t index) {
  const auto wanted = values.begin() + static_cast<ptrdiff_t>(index);
  if (kind == Kind::real)
    std::ranges::nth_element(values, wanted, {}, [](Word word) { return ordered_double_bits(word); });
  else
    std::ranges::nth_element(values, wanted, {}, [](Word word) { return integer_of(word); });
  return *wanted;
}

}  // namespace

std::optional<Word> percentile(Kind kind, std::span<Word> values, double percent) {
  const auto count = static_cast<double>(values.size());
  const double rank = std::floor(count * percent / 100 + 0.5);
  if (std::isnan(rank) || rank < 1 || rank > count) return std::nullopt;
  return select_rank(kind, values, static_cast<size_t>(rank) - 1);
}

double median(Kind kind, std::span<Word> values) {
  MUST(!values.empty());
  const size_t half = values.size() / 2;
  const double upper = real_of(kind, select_rank(kind, values, half));
  if (values.size() % 2 == 1) return upper;
  return std::midpoint(real_of(kind, select_rank(kind, values.first(half), half - 1)), upper);
}

}  // namespace ringlet::series
