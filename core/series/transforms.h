// Operators that turn the samples of one series, in ascending or descending order of time, into other samples. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/series/number.h"

namespace ringlet::series {

enum class TransformKind : uint8_t {
  derivative,
  non_negative_derivative,
  difference,
  non_negative_difference,
  elapsed,
  cumulative_sum,
  moving_average
};

struct TransformRule {
  bool operator==(const TransformRule&) const = default;
  Kind output() const;

  TransformKind kind = TransformKind::derivative;
  Kind input = Kind::real;
  int64_t argument = 1;  // positive: the unit of time in ticks, or the number of samples in an average
};

// Integers wrap around. Derivatives and differences ignore a sample with the time of the one before it.
class Transform {
 public:
  explicit Transform(TransformRule rule) : rule_(rule) {}
  std::optional<Word> next(Sample sample);  // the result at the sample's time
  size_t bytes() const { return recent_.capacity() * sizeof(Word); }

 private:
  std::optional<Word> average(Word value);

  TransformRule rule_;
  std::optional<Sample> previous_;
  Word sum_ = 0;
  std::vector<Word> recent_;
  size_t oldest_ = 0;
};

// The area under the lines between samples of Kind::real, for each window that has a sample. A line that leaves a window is cut at its
// end, and the rest belongs to the window of the later sample. A result has the first time of its window.
class Integral {
 public:
  explicit Integral(double unit_ticks) : unit_(unit_ticks) {}
  std::optional<Sample> next(Sample sample, Windows& windows);
  std::optional<Sample> finish() const;
  Time latest() const { return latest_; }

 private:
  double area(Sample early, Sample late) const;

  double unit_, sum_ = 0;
  std::optional<Sample> previous_;
  Window window_;
  Time latest_ = INT64_MIN;
};

}  // namespace ringlet::series
