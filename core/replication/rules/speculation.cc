// The policies as core/query/ddl/table_options.cc keeps them: NEVER, ALWAYS, 99p, 50ms, MIN(99p,50ms), MAX(99p,50ms).
#include "core/replication/rules/speculation.h"

#include <algorithm>
#include <charconv>

namespace ringlet {

void Speculation::answered_in(Duration took) {
  for (size_t i = 0; i < kPercentiles.size(); ++i) {
    const int64_t now = estimates_[i].nanos, step = now / 10;
    const int64_t next = took.nanos > now ? now + step : now - step * (100 - kPercentiles[i]) / kPercentiles[i];
    estimates_[i] = std::clamp(Duration{next}, kLeast, kMost);
  }
}

std::optional<Duration> Speculation::patience(std::string_view policy) const {
  if (policy == "NEVER") return std::nullopt;
  if (policy == "ALWAYS") return Duration{0};
  if (policy.starts_with("MIN(") || policy.starts_with("MAX(")) {
    const size_t comma = policy.find(',');
    const auto first = patience(policy.substr(4, comma - 4));
    const auto second = patience(policy.substr(comma + 1, policy.size() - comma - 2));
    if (!first || !second) return first ? first : second;
    return policy[1] == 'I' ? std::min(*first, *second) : std::max(*first, *second);
  }
  int64_t number = 0;
  std::from_chars(policy.data(), policy.data() + policy.size(), number);
  if (policy.ends_with("ms")) return millis(number);
  const auto* percentile = std::lower_bound(kPercentiles.begin(), kPercentiles.end() - 1, number);
  return estimates_[static_cast<size_t>(percentile - kPercentiles.begin())];
}

}  // namespace ringlet
