// Silence follows the same rule as silenceOf() in web/silence.js.
#include "core/features/overview/total.h"

#include <algorithm>
#include <cmath>

#include "core/base/numbers.h"

namespace ringlet::overview {

void Total::add(const Line& series) {
  constexpr int64_t kMissedMax = 3, kQuietMillisLeast = 300'000;
  ++series_;
  line_.members.insert(line_.members.end(), series.members.begin(), series.members.end());
  if (!series.value || !series.time_ms) {
    ++missing_;
    return;
  }
  const bool is_silent = now_ms_ - *series.time_ms > std::max(kMissedMax * series.pace_ms, kQuietMillisLeast);
  const bool is_older = !line_.time_ms || series.time_ms < line_.time_ms;
  if (is_silent ? silent_ == 0 || is_older : silent_ == 0 && is_older) {
    line_.time_ms = series.time_ms;
    line_.pace_ms = series.pace_ms;
  }
  silent_ += is_silent ? 1 : 0;
  line_.value = line_.value.value_or(0) + *series.value;
}

Line Total::line() const {
  Line line = line_;
  std::ranges::sort(line.members);
  if (line.value && !std::isfinite(*line.value)) line.value.reset();
  return line;
}

std::vector<std::string> Total::warnings() const {
  const std::string total = line_.subject.empty() ? "the total" : "the total of " + line_.subject;
  const std::string of_all = " of its " + grouped(series_) + " series";
  std::vector<std::string> all;
  if (silent_ > 0) all.push_back(total + " has an old value for " + grouped(silent_) + of_all);
  if (missing_ > 0) all.push_back(total + " has no number for " + grouped(missing_) + of_all);
  return all;
}

}  // namespace ringlet::overview
