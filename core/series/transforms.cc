// Differences of times are computed without a sign, so they cannot overflow.
#include "core/series/transforms.h"

#include <algorithm>
#include <utility>

namespace ringlet::series {
namespace {

double as_real(Word word) { return real_of(Kind::real, word); }
Word sum_of(Kind kind, Word a, Word b) { return kind == Kind::real ? word_of(as_real(a) + as_real(b)) : a + b; }
Word difference_of(Kind kind, Word a, Word b) { return kind == Kind::real ? word_of(as_real(a) - as_real(b)) : a - b; }
double time_apart(Time a, Time b) { return static_cast<double>(word_of(std::max(a, b)) - word_of(std::min(a, b))); }

}  // namespace

Kind TransformRule::output() const {
  if (kind == TransformKind::elapsed) return Kind::integer;
  return kind <= TransformKind::non_negative_derivative || kind == TransformKind::moving_average ? Kind::real : input;
}

std::optional<Word> Transform::average(Word value) {
  if (std::cmp_less(recent_.size(), rule_.argument)) {
    recent_.push_back(value);
  } else {
    sum_ = difference_of(rule_.input, sum_, std::exchange(recent_[oldest_], value));
    oldest_ = (oldest_ + 1) % recent_.size();
  }
  sum_ = sum_of(rule_.input, sum_, value);
  if (std::cmp_less(recent_.size(), rule_.argument)) return std::nullopt;
  return word_of(real_of(rule_.input, sum_) / static_cast<double>(rule_.argument));
}

std::optional<Word> Transform::next(Sample sample) {
  using enum TransformKind;
  const TransformKind kind = rule_.kind;
  if (kind == cumulative_sum) return sum_ = sum_of(rule_.input, sum_, sample.value);
  if (kind == moving_average) return average(sample.value);
  if (kind != elapsed && previous_ && previous_->time == sample.time) return std::nullopt;
  const std::optional<Sample> before = std::exchange(previous_, sample);
  if (!before) return std::nullopt;
  if (kind == elapsed) return word_of(integer_of(word_of(sample.time) - word_of(before->time)) / rule_.argument);
  const Word step = difference_of(rule_.input, sample.value, before->value);
  const double rise = real_of(rule_.input, step);
  if (rise < 0 && (kind == non_negative_derivative || kind == non_negative_difference)) return std::nullopt;
  if (kind >= difference) return step;
  return word_of(rise / (time_apart(before->time, sample.time) / static_cast<double>(rule_.argument)));
}

double Integral::area(Sample early, Sample late) const {
  return (as_real(early.value) + as_real(late.value)) / 2 * (time_apart(early.time, late.time) / unit_);
}

std::optional<Sample> Integral::next(Sample sample, Windows& windows) {
  latest_ = std::max(latest_, sample.time);
  const std::optional<Sample> before = std::exchange(previous_, sample);
  if (!before) window_ = windows.at(sample.time);
  if (window_.contains(sample.time)) {
    if (before) sum_ += area(*before, sample);
    return std::nullopt;
  }
  const Window entered = windows.at(sample.time);
  const Time edge = std::min(window_.last, entered.last) + 1;
  const double slope = (as_real(sample.value) - as_real(before->value)) / time_apart(before->time, sample.time);
  const Sample cut{edge, word_of(as_real(before->value) + slope * time_apart(before->time, edge))};
  sum_ += area(*before, cut);
  const std::optional<Sample> result = finish();
  window_ = entered;
  sum_ = area(cut, sample);
  return result;
}

// A series that ends where a window begins has no area in that window.
std::optional<Sample> Integral::finish() const {
  if (!previous_ || latest_ == window_.first) return std::nullopt;
  return Sample{window_.first, word_of(sum_)};
}

}  // namespace ringlet::series
