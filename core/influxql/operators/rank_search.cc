// The sample follows a fixed, irregular sequence, because every nth value would misrepresent periodic readings.
#include "core/influxql/operators/rank_search.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>

#include "core/base/must.h"
#include "core/influxql/operators/evaluate.h"
#include "core/series/ranks.h"

namespace ringlet::influxql {
namespace {

constexpr size_t kSampleWordsMin = 1024;

}  // namespace

RankSearch::RankSearch(const Call& call, bool keeps_times, size_t bytes_max)
    : call_(call),
      kind_(kind_of(call.input_type)),
      keeps_times_(keeps_times),
      words_max_(std::bit_floor(std::max(kSampleWordsMin, bytes_max / sizeof(series::Word) / (keeps_times ? 2 : 1)))) {}

// Knuth's linear congruential generator, whose high bits are the good ones.
bool RankSearch::is_sampled(unsigned halvings) {
  sequence_ = sequence_ * 6364136223846793005U + 1442695040888963407U;
  return sequence_ <= UINT64_MAX >> halvings;
}

void RankSearch::halve_sample() {
  std::erase_if(words_, [this](series::Word) { return !is_sampled(1); });
  ++halvings_;
}

// Returns false for a value between the bounds.
bool RankSearch::count_outside(Time time, series::Word word) {
  const bool is_low = low_.word && !series::is_less(kind_, *low_.word, word);
  if (!is_low && (!high_.word || series::is_less(kind_, word, *high_.word))) return false;
  if (is_low && series::is_less(kind_, word, *low_.word)) {
    ++below_;
  } else if (is_low || !series::is_less(kind_, *high_.word, word)) {
    Bound& equal = is_low ? low_ : high_;
    ++equal.count;
    equal.earliest = std::min(equal.earliest, time);
  }
  return true;
}

void RankSearch::add(Values rows, size_t width) {
  const bool has_bounds = low_.word || high_.word;
  if (words_.empty()) words_.reserve(std::min(std::bit_ceil(rows.size() / width), words_max_));
  for (; !rows.empty(); rows = rows.subspan(width)) {
    const Value value = rows[call_.slot];
    if (value.is_null()) continue;
    ++total_;
    if (has_bounds && count_outside(rows[0].integer(), value.word)) continue;
    ++between_;
    if (words_.size() >= words_max_) halve_sample();
    if (halvings_ == 0 || is_sampled(halvings_)) words_.push_back(value.word);
    if (halvings_ == 0 && keeps_times_) times_.push_back(rows[0].integer());
  }
}

std::optional<RankSearch::Indexes> RankSearch::wanted() const {
  if (total_ == 0) return std::nullopt;
  if (call_.aggregate == Aggregate::median) return Indexes{(total_ - 1) / 2, total_ / 2};
  const auto index = series::percentile_index(total_, call_.argument);
  return index ? std::optional(Indexes{*index, *index}) : std::nullopt;
}

bool RankSearch::is_within_bounds(Indexes indexes) const {
  return indexes.first >= below_ && indexes.last < first_between() + between_ + high_.count;
}

bool RankSearch::is_decided() const {
  const auto indexes = wanted();
  if (!indexes) return true;
  const bool equals_bound = indexes->last < first_between() || indexes->first >= first_between() + between_;
  return is_within_bounds(*indexes) && (halvings_ == 0 || equals_bound);
}

void RankSearch::begin_next_pass() {
  if (const Indexes indexes = *wanted(); is_within_bounds(indexes)) {
    const auto size = static_cast<double>(words_.size());
    const double place = size * static_cast<double>(indexes.last - first_between()) / static_cast<double>(between_);
    const double margin = 2 * std::sqrt(size) + 1;  // at least four standard deviations
    if (place >= margin) low_.word = series::select_rank(kind_, words_, static_cast<size_t>(place - margin));
    if (place + margin < size) high_.word = series::select_rank(kind_, words_, static_cast<size_t>(place + margin));
  } else {
    low_ = high_ = {};
  }
  low_ = {low_.word};
  high_ = {high_.word};
  total_ = below_ = between_ = 0;
  halvings_ = 0;
  words_.clear();
  times_.clear();
}

series::Sample RankSearch::at(uint64_t index) {
  if (index < first_between()) return {low_.earliest, *low_.word};
  if (index >= first_between() + between_) return {high_.earliest, *high_.word};
  std::vector<series::Word> copy;  // selecting would separate the values from their times
  if (keeps_times_) copy = words_;
  series::Sample found{INT64_MAX, series::select_rank(kind_, keeps_times_ ? copy : words_,
                                                      static_cast<size_t>(index - first_between()))};
  for (size_t i = 0; i < times_.size(); ++i)
    if (words_[i] == found.value) found.time = std::min(found.time, times_[i]);
  return found;
}

Point RankSearch::result() {
  MUST(is_decided());
  const auto indexes = wanted();
  if (!indexes) return {};
  const series::Sample upper = at(indexes->last);
  if (call_.aggregate != Aggregate::median) return {upper.time, {upper.value, 0, call_.input_type}};
  const series::Word lower = indexes->first == indexes->last ? upper.value : at(indexes->first).value;
  return {INT64_MAX, Value::of_real(std::midpoint(real_of(kind_, lower), real_of(kind_, upper.value)))};
}

}  // namespace ringlet::influxql
