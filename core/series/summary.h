// Summary: what aggregates need to know of one field's values in one window. It is the partial result that replicas send. Pure.
//
// Always holds
//   - the result does not depend on how the values were divided among calls of add()
//   - `count` is always kept. The other members are valid if they are needed and `count` is not 0
#pragma once

#include <span>

#include "core/base/word_loops.h"
#include "core/series/number.h"

namespace ringlet::series {

using Needs = uint8_t;
inline constexpr Needs kNeedsCount = 1, kNeedsSum = 2, kNeedsMin = 4, kNeedsMax = 8, kNeedsFirst = 16, kNeedsLast = 32,
                       kNeedsMoments = 64;
inline constexpr Needs kNeedsExtremeTimes = 128;  // without it, the times of `min` and `max` are arbitrary

// Carries what each addition lost on to the next one (Kahan), as Cassandra does.
struct RealSum {
  void add(double number) {
    const double next = number - lost, sum = compensated + next;
    lost = (sum - compensated) - next;
    compensated = sum;
    plain += number;
  }
  void merge(const RealSum& other);
  double value() const;
  double compensated = 0, lost = 0, plain = 0;
};

// Exact: `wrapped` + `wraps` * 2^64.
struct IntegerSum {
  void add(int64_t number) {
    if (__builtin_add_overflow(wrapped, number, &wrapped)) wraps += number < 0 ? -1 : 1;
  }
  double value() const { return static_cast<double>(wraps) * 0x1p64 + static_cast<double>(wrapped); }
  int64_t wrapped = 0, wraps = 0;
};

struct Summary {
  // Adds values of one series in the order of their times, ascending or descending. `times` may be empty if no need has times.
  // Of Kind::bytes only the count, the first and the last can be needed, and the words are handles that the caller understands.
  void add(Kind kind, Needs needs, std::span<const Time> times, std::span<const Word> values);
  // Adds another series. Of equal extremes the earlier one stays. Of first or last numbers at one time the larger one stays.
  void merge(Kind kind, Needs needs, const Summary& other);

  double sum(Kind kind) const { return kind == Kind::real ? real_sum.value() : integer_sum.value(); }
  double mean(Kind kind) const { return sum(kind) / static_cast<double>(count); }
  double standard_deviation() const;  // of a sample. REQUIRES: count > 1

  uint64_t count = 0;
  RealSum real_sum;
  IntegerSum integer_sum;
  Sample min, max;                       // in CQL's order: -0 is below 0, and NaN is above all
  Sample first, last;                    // by time
  double running_mean = 0, squares = 0;  // the moments (Welford)
};

inline WordOrder order_of(Kind kind) { return kind == Kind::real ? WordOrder::doubles : WordOrder::integers; }
bool is_less(Kind kind, Word a, Word b);

}  // namespace ringlet::series
