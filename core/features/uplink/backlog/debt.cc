// The backlog knows only write timestamps, so the times of readings are kept here, for groups of writes.
#include "core/features/uplink/backlog/debt.h"

#include <algorithm>

namespace ringlet {

void ShardDebt::note_write(Instant arrived, int64_t reading_ms) {
  constexpr size_t kGroupsMax = 32;
  constexpr Duration kGroupFor = seconds(5);
  constexpr int64_t kYear2001Ms = 978'307'200'000;  // an earlier time comes from a clock that was never set
  if (arrived.nanos < undelivered_since) undelivered_since = arrived.nanos;
  if (reading_ms < kYear2001Ms) return;
  if (reading_ms < oldest_ms) oldest_ms = reading_ms;
  if (arrivals_.empty() || (arrived > arrivals_.back().first + kGroupFor && arrivals_.size() < kGroupsMax))
    arrivals_.push_back({arrived, arrived, reading_ms});
  arrivals_.back().last = arrived;
  arrivals_.back().oldest_ms = std::min(arrivals_.back().oldest_ms, reading_ms);
}

void ShardDebt::publish(const Survey& survey, const UplinkProgress& progress, Instant now, Timestamp wall,
                        Duration patience) {
  const auto oldest_reading = [this] {
    int64_t oldest = INT64_MAX;
    for (const Arrivals& group : arrivals_) oldest = std::min(oldest, group.oldest_ms);
    return oldest;
  };
  // Losses come first, because the lost rows are among the arrivals that are forgotten next.
  const uint64_t missing = progress.losses.rows + progress.refused_rows;
  if (missing == 0) {
    rejected_ = {};
    lost_first_ms = INT64_MAX;
    lost_last_ms = INT64_MIN;
  } else if (missing != missing_rows_) {
    RowSpan lost = progress.losses;
    lost.add(rejected_);
    // Of rows that were rejected before the start, only the number is stored.
    if (lost.first > lost.last || (missing_rows_ == 0 && rejected_.rows < progress.refused_rows))
      lost.add({0, Timestamp{0}, wall});
    lost_first_ms = std::min({lost_first_ms.load(), lost.first.raw / 1000, oldest_reading()});
    lost_last_ms = std::max(lost_last_ms.load(), lost.last.raw / 1000);
  }
  missing_rows_ = missing;

  const bool owes = survey.oldest_write.raw != INT64_MAX || survey.undelivered_since != kNever;
  if (!owes || !survey.is_stalled)
    std::erase_if(arrivals_, [&survey](const Arrivals& group) { return group.last < survey.undelivered_since; });
  oldest_ms = owes ? std::min(oldest_reading(), survey.oldest_write.raw / 1000) : INT64_MAX;
  const bool has_old_rows = survey.oldest_write.raw < wall.raw - (patience.nanos / 1000);
  old_rows_since = has_old_rows ? std::min(old_rows_since.load(), now.nanos) : INT64_MAX;
  is_stalled = survey.is_stalled;
  undelivered_since = survey.undelivered_since.nanos;
}

}  // namespace ringlet
