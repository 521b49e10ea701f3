// A file's bytes are taken as spread evenly over its timestamps.
#include "core/storage/recent_writes.h"

#include <algorithm>

#include "core/data/horizons.h"

namespace ringlet {
namespace {

constexpr double kSecondsOfHour = 3600, kSecondsOfDay = 24 * kSecondsOfHour, kSecondsOfWeek = 7 * kSecondsOfDay;

double seconds_between(Timestamp from, Timestamp to) {
  constexpr double kMicrosOfSecond = 1e6;
  return (static_cast<double>(to.raw) - static_cast<double>(from.raw)) / kMicrosOfSecond;
}

// A timestamp from before the clock was set says nothing about the time that has passed since.
bool is_undated(const DatedBytes& file, Timestamp end) {
  return file.oldest < kUnsetClockBelow && end >= kUnsetClockBelow;
}

RecentWrites in_week_before(Timestamp end, std::span<const DatedBytes> files) {
  constexpr double kSpanSecondsMin = 1e-6;
  double bytes = 0, seconds = 0;
  for (const DatedBytes& file : files) {
    if (is_undated(file, end)) continue;
    const double span = std::max(seconds_between(file.oldest, file.newest), kSpanSecondsMin);
    const double in_week = kSecondsOfWeek - seconds_between(file.newest, end);
    bytes += static_cast<double>(file.bytes) * std::clamp(in_week / span, 0.0, 1.0);
    seconds = std::max(seconds, seconds_between(file.oldest, end));
  }
  return {static_cast<uint64_t>(bytes), std::min(seconds, kSecondsOfWeek)};
}

// It counts as a day at least, because the first flush also has the writes that were replayed.
RecentWrites grown_since(const SinceStart& start) {
  const double seconds = std::max(start.seconds, kSecondsOfDay), share = std::min(kSecondsOfWeek / seconds, 1.0);
  return {static_cast<uint64_t>(static_cast<double>(start.grown_bytes) * share), seconds * share};
}

double rate_of(const RecentWrites& writes) {
  return static_cast<double>(writes.bytes) / std::max(writes.seconds, kSecondsOfHour);
}

}  // namespace

RecentWrites recent_writes(std::span<const DatedBytes> files, const SinceStart& start, Timestamp now) {
  Timestamp end = now;
  for (const DatedBytes& file : files) end = std::max(end, file.newest);
  const RecentWrites dated = in_week_before(end, files), measured = grown_since(start);
  // While the clock is behind the data, all new writes get almost the same timestamp.
  const bool is_clock_behind = seconds_between(now, end) > kSecondsOfHour;
  if (is_clock_behind && start.seconds >= kSecondsOfDay) return measured;
  const bool was_off = start.newest_before != kNoTimestamp && start.seconds < kSecondsOfWeek &&
                       seconds_between(start.newest_before, now) - start.seconds >= kSecondsOfDay;
  const bool has_undated = std::ranges::any_of(files, [end](const DatedBytes& file) { return is_undated(file, end); });
  if (has_undated && dated.bytes == 0) return measured;
  return (was_off || has_undated) && rate_of(measured) > rate_of(dated) ? measured : dated;
}

}  // namespace ringlet
