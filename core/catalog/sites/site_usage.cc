// The allowance is a single point in time, so it needs no lock.
#include "core/catalog/sites/site_usage.h"

#include <algorithm>

namespace ringlet {

constexpr int64_t kDayNanos = seconds(86400).nanos, kDebtNanosMax = 3650 * kDayNanos, kPauseNanos = seconds(900).nanos;

Duration SiteUsage::wait(Instant now) const {
  return Duration{std::max(resume_at_nanos_.load(), now.nanos) - now.nanos};
}

void SiteUsage::charge(uint64_t bytes, Instant now) {
  const double days = static_cast<double>(bytes) / static_cast<double>(bytes_per_day_.load());
  add_debt(Duration{static_cast<int64_t>(std::min(days * double{kDayNanos}, double{kDebtNanosMax}))}, now);
}

Duration SiteUsage::debt(Instant now) const { return Duration{std::max(full_at_nanos_.load(), now.nanos) - now.nanos}; }

void SiteUsage::add_debt(Duration debt, Instant now) {
  const auto after = [&](int64_t at) { return std::clamp(at, now.nanos, now.nanos + kDebtNanosMax) + debt.nanos; };
  int64_t before = full_at_nanos_.load();
  while (!full_at_nanos_.compare_exchange_weak(before, after(before))) continue;
  if (const int64_t repaid = after(before) - kDayNanos; repaid > now.nanos) resume_at_nanos_ = repaid + kPauseNanos;
}

void SiteUsage::set_limit(uint64_t bytes_per_day) {
  if (bytes_per_day_.exchange(bytes_per_day) != bytes_per_day) full_at_nanos_ = resume_at_nanos_ = INT64_MIN;
}

}  // namespace ringlet
