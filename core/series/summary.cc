// Each need has a loop of its own over the values. A sum of doubles has no vector loop, because its bits must be those of Cassandra.
#include "core/series/summary.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "core/base/must.h"

namespace ringlet::series {
namespace {

constexpr size_t kVectorValuesMin = 8;

uint64_t rank_of(Kind kind, Word word) { return rank_of_word(order_of(kind), word); }

void add_integers(std::span<const Word> values, IntegerSum& sum) {
  constexpr int64_t kHalf = int64_t{1} << 32;
  if (values.size() < kVectorValuesMin) {
    for (const Word value : values) sum.add(integer_of(value));
    return;
  }
  for (size_t at = 0; at < values.size(); at += kLoopWordsMax) {
    const SplitSum split = word_loops().sum_integers(values.subspan(at, std::min(kLoopWordsMax, values.size() - at)));
    const int64_t within = static_cast<int32_t>(split.high);
    sum.wraps += (split.high - within) / kHalf;
    sum.add(within * kHalf);
    sum.add(split.low);
  }
}

// `flip` is all ones for the maximum.
void keep_extreme(Kind kind, uint64_t flip, std::span<const Time> times, std::span<const Word> values, Sample& best) {
  uint64_t best_rank = rank_of(kind, best.value) ^ flip;
  for (size_t i = 0; i < values.size(); ++i) {
    const uint64_t rank = rank_of(kind, values[i]) ^ flip;
    if (rank > best_rank || (rank == best_rank && (times.empty() || times[i] >= best.time))) continue;
    best = {times.empty() ? 0 : times[i], values[i]};
    best_rank = rank;
  }
}

// Most stretches hold no new extreme, and the others few values that equal it.
void keep_extremes(Kind kind, Needs needs, std::span<const Time> times, std::span<const Word> values,
                   Summary& summary) {
  const bool has_vectors = values.size() >= kVectorValuesMin && values.size() <= kLoopWordsMax;
  const RankRange range = has_vectors ? word_loops().extremes(order_of(kind), values) : RankRange{};
  const auto keep = [&](uint64_t flip, uint64_t rank, Sample& best) {
    if (!has_vectors) return keep_extreme(kind, flip, times, values, best);
    if ((rank ^ flip) > (rank_of(kind, best.value) ^ flip)) return;
    for (uint64_t equal = word_loops().find_within(order_of(kind), {rank, rank}, values); equal != 0;
         equal &= equal - 1) {
      const auto at = static_cast<size_t>(std::countr_zero(equal));
      keep_extreme(kind, flip, times.empty() ? times : times.subspan(at, 1), values.subspan(at, 1), best);
    }
  };
  if ((needs & kNeedsMin) != 0) keep(0, range.low, summary.min);
  if ((needs & kNeedsMax) != 0) keep(UINT64_MAX, range.high, summary.max);
}

}  // namespace

bool is_less(Kind kind, Word a, Word b) { return kind != Kind::bytes && rank_of(kind, a) < rank_of(kind, b); }

void RealSum::merge(const RealSum& other) {
  const double both = plain + other.plain;
  lost += other.lost;
  add(other.compensated);
  plain = both;
}

double RealSum::value() const {
  const double sum = std::isnan(compensated) ? plain : compensated;         // what was lost of infinity is no number
  return std::isnan(sum) ? std::numeric_limits<double>::quiet_NaN() : sum;  // the same NaN from every compiler
}

void Summary::add(Kind kind, Needs needs, std::span<const Time> times, std::span<const Word> values) {
  MUST(times.size() == values.size() ||
       (times.empty() && (needs & (kNeedsFirst | kNeedsLast | kNeedsExtremeTimes)) == 0));
  if (values.empty()) return;
  if (count == 0) min = max = first = last = {times.empty() ? 0 : times[0], values[0]};
  if ((needs & kNeedsSum) != 0 && kind == Kind::real) {
    RealSum sum = real_sum;  // stays in registers
    for (const Word value : values) sum.add(std::bit_cast<double>(value));
    real_sum = sum;
  } else if ((needs & kNeedsSum) != 0) {
    add_integers(values, integer_sum);
  }
  if ((needs & (kNeedsMin | kNeedsMax)) != 0) keep_extremes(kind, needs, times, values, *this);
  if ((needs & (kNeedsFirst | kNeedsLast)) != 0) {
    if (times.back() < first.time) first = {times.back(), values.back()};
    if (times.back() >= last.time) last = {times.back(), values.back()};
  }
  if ((needs & kNeedsMoments) != 0) {
    auto seen = static_cast<double>(count);
    for (const Word value : values) {
      const double number = real_of(kind, value), step = number - running_mean;
      running_mean += step / ++seen;
      squares += step * (number - running_mean);
    }
  }
  count += values.size();
}

void Summary::merge(Kind kind, Needs needs, const Summary& other) {
  if (other.count == 0) return;
  if (count == 0) {
    *this = other;
    return;
  }
  if ((needs & kNeedsSum) != 0) {
    real_sum.merge(other.real_sum);
    integer_sum.add(other.integer_sum.wrapped);
    integer_sum.wraps = integer_of(word_of(integer_sum.wraps) + word_of(other.integer_sum.wraps));
  }
  if ((needs & kNeedsMin) != 0) keep_extreme(kind, 0, {&other.min.time, 1}, {&other.min.value, 1}, min);
  if ((needs & kNeedsMax) != 0) keep_extreme(kind, UINT64_MAX, {&other.max.time, 1}, {&other.max.value, 1}, max);
  const auto wins_tie = [kind](Sample theirs, Sample ours) {
    return theirs.time == ours.time && is_less(kind, ours.value, theirs.value);
  };
  if ((needs & kNeedsFirst) != 0 && (other.first.time < first.time || wins_tie(other.first, first)))
    first = other.first;
  if ((needs & kNeedsLast) != 0 && (other.last.time > last.time || wins_tie(other.last, last))) last = other.last;
  if ((needs & kNeedsMoments) != 0) {
    const auto ours = static_cast<double>(count), theirs = static_cast<double>(other.count);
    const double step = other.running_mean - running_mean, share = theirs / (ours + theirs);
    running_mean += step * share;
    squares += other.squares + step * step * ours * share;
  }
  count += other.count;
}

double Summary::standard_deviation() const {
  MUST(count > 1);
  return std::sqrt(squares / static_cast<double>(count - 1));
}

}  // namespace ringlet::series
