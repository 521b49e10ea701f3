// Counts the closes at each filter, and sets the time of its next attempt.
#include "net/mqtt/closing_filters.h"

#include <algorithm>

namespace ringlet::mqtt {
namespace {

constexpr int kClosesToWithhold = 3;
constexpr int64_t kWithholdBackoff = 4;
constexpr Duration kWithholdFirst = seconds(60), kWithholdMax = seconds(3600);

}  // namespace

bool ClosingFilters::note_close(const std::string& filter, std::optional<uint8_t> refusal, Instant now) {
  History& history = filters_[filter];
  history.closes = refusal ? kClosesToWithhold : std::min(history.closes + 1, kClosesToWithhold);
  if (history.closes < kClosesToWithhold) return false;
  history.refusal = refusal.value_or(kClosedWithoutCode);
  history.pause = std::clamp(Duration{kWithholdBackoff * history.pause.nanos}, kWithholdFirst, kWithholdMax);
  history.retry_at = now + history.pause;
  return true;
}

void ClosingFilters::keep_only(const ingest::Filters& wanted) {
  std::erase_if(filters_, [&wanted](const auto& entry) { return !wanted.contains(entry.first); });
}

int ClosingFilters::closes_at(const std::string& filter) const {
  const auto found = filters_.find(filter);
  return found == filters_.end() ? 0 : found->second.closes;
}

std::map<std::string, uint8_t> ClosingFilters::withheld(Instant now) const {
  std::map<std::string, uint8_t> all;
  for (const auto& [filter, history] : filters_)
    if (now < history.retry_at) all.emplace(filter, history.refusal);
  return all;
}

}  // namespace ringlet::mqtt
